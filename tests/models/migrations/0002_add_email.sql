-- migrations/0002_add_email.sql
alter table users add column email text;
create unique index users_email on users (email);
