create table articles (
  id text primary key not null,
  slug text not null unique,
  author_id text not null,
  title text not null,
  description text not null,
  body text not null,
  tag_list text[] not null,
  created_at timestamptz not null,
  updated_at timestamptz not null
);
create index articles_newest on articles (created_at desc, id);
create index articles_author on articles (author_id);

-- Repeats tag_list, because the engines have no common way to search an array.
create table tags (
  article_id text not null references articles on delete cascade,
  tag text not null,
  primary key (article_id, tag)
);
create index tags_tag on tags (tag);

create table favorites (
  article_id text not null references articles on delete cascade,
  user_id text not null,
  primary key (article_id, user_id)
);
create index favorites_user on favorites (user_id);
