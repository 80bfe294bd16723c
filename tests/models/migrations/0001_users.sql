-- migrations/0001_users.sql
create table users (
  id bigint primary key,
  name text not null
);
