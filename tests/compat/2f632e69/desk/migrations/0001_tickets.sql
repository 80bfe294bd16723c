create table tickets (id integer primary key, title text not null);
