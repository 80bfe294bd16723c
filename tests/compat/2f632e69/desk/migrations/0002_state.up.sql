alter table tickets add column state text not null default 'open';
