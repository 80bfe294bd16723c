create table users (
  id text primary key not null,
  email text not null,
  username text not null unique,
  password text not null,  -- its bcrypt hash
  bio text,
  image text
);
create unique index users_email on users (lower(email));

create table follows (
  follower text not null references users,
  followed text not null references users,
  primary key (follower, followed)
);
