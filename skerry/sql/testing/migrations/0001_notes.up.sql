create table notes (body text);
insert into notes values ('é; "${a}" @b@ \n $<c>');
