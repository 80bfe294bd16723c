create table comments (
  id integer primary key autoincrement,
  article_id text not null references articles on delete cascade,
  author_id text not null,
  body text not null,
  created_at timestamptz not null,
  updated_at timestamptz not null
);
create index comments_article on comments (article_id);
