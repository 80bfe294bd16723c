create table greetings (text text, times int);
