alter table tickets drop column state;
