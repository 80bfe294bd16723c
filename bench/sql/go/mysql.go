// SPDX-License-Identifier: Apache-2.0

package main

import (
	"database/sql"
	"net/url"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// Without statements that are prepared once, the driver would prepare and close one for each call.
func openMysql(address, workload string) operation {
	parsed, err := url.Parse(address)
	check(err)
	config := mysql.NewConfig()
	config.Net, config.Addr, config.DBName, config.User = "tcp", parsed.Host, parsed.Path[1:], parsed.User.Username()
	config.Passwd, _ = parsed.User.Password()
	config.Params = map[string]string{"transaction_isolation": "'READ-COMMITTED'"}
	db, err := sql.Open("mysql", config.FormatDSN())
	check(err)
	db.SetMaxOpenConns(callers)
	db.SetMaxIdleConns(callers)
	prepare := func(text string) *sql.Stmt {
		statement, err := db.Prepare(strings.NewReplacer("$1", "?", "$2", "?").Replace(text))
		check(err)
		return statement
	}
	one, many, write := prepare(selectOne), prepare(selectMany), prepare(update)
	return func(caller, key int) error {
		var p product
		switch workload {
		case "row":
			return one.QueryRow(key).Scan(&p.id, &p.name, &p.stock)
		case "rows":
			rows, err := many.Query(key)
			check(err)
			products := make([]product, 0, 100)
			for rows.Next() {
				check(rows.Scan(&p.id, &p.name, &p.stock))
				products = append(products, p)
			}
			return rows.Err()
		}
		tx, err := db.Begin()
		check(err)
		check(tx.Stmt(one).QueryRow(caller).Scan(&p.id, &p.name, &p.stock))
		_, err = tx.Stmt(write).Exec(p.stock+1, caller)
		check(err)
		return tx.Commit()
	}
}
