// SPDX-License-Identifier: Apache-2.0

// The Go side of docs/learn/async.md. Its other side is ../basics_test.cc, with the same names in the same order.
package async

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"
)

type User struct{ Name string }

type Page struct {
	User   User
	Orders int
}

var errNotFound = errors.New("not found")

func loadUser(id string) (User, error) {
	if id != "u1" {
		return User{}, fmt.Errorf("no user %s: %w", id, errNotFound)
	}
	return User{Name: "Ada"}, nil
}

func greeting(id string) (string, error) {
	user, err := loadUser(id)
	if err != nil {
		return "", err
	}
	return "hello " + user.Name, nil
}

func greetingForAll(id string) (string, error) {
	text, err := greeting(id)
	if errors.Is(err, errNotFound) {
		return "hello stranger", nil
	}
	return text, err
}

func TestErrors(t *testing.T) {
	known, err := greetingForAll("u1")
	stranger, strangerErr := greetingForAll("u2")
	if known != "hello Ada" || stranger != "hello stranger" || err != nil || strangerErr != nil {
		t.Error(known, stranger, err, strangerErr)
	}
}

func countOrders(id string) (int, error) { return 3, nil }

func loadPage(id string) (Page, error) {
	var page Page
	var userErr, ordersErr error
	var group sync.WaitGroup
	group.Add(2)
	go func() {
		defer group.Done()
		page.User, userErr = loadUser(id)
	}()
	go func() {
		defer group.Done()
		page.Orders, ordersErr = countOrders(id)
	}()
	group.Wait()
	if userErr != nil {
		return Page{}, userErr
	}
	return page, ordersErr
}

func TestGoroutines(t *testing.T) {
	page, err := loadPage("u1")
	_, missing := loadPage("u2")
	if page != (Page{User{"Ada"}, 3}) || err != nil || !errors.Is(missing, errNotFound) {
		t.Error(page, err, missing)
	}
}

func produce(numbers chan<- int) {
	defer close(numbers)
	for i := 1; i <= 3; i++ {
		numbers <- i
	}
}

func consume() int {
	numbers := make(chan int, 2)
	go produce(numbers)
	sum := 0
	for number := range numbers {
		sum += number
	}
	return sum
}

func TestChannels(t *testing.T) {
	if sum := consume(); sum != 6 {
		t.Error(sum)
	}
}

func nextOrder(orders <-chan string, stop <-chan bool) string {
	select {
	case order, open := <-orders:
		if !open {
			return "no more orders"
		}
		return "order " + order
	case <-stop:
		return "stopped"
	case <-time.After(20 * time.Millisecond):
		return "no order yet"
	}
}

func TestSelect(t *testing.T) {
	orders, stop := make(chan string, 1), make(chan bool)
	if text := nextOrder(orders, stop); text != "no order yet" {
		t.Error(text)
	}
	orders <- "o1"
	if text := nextOrder(orders, stop); text != "order o1" {
		t.Error(text)
	}
	close(stop)
	if text := nextOrder(orders, stop); text != "stopped" {
		t.Error(text)
	}
}

type Session struct{ open bool }

func openSession() (*Session, error)                  { return &Session{open: true}, nil }
func (session *Session) query(string) (string, error) { return "Ada", nil }
func (session *Session) close()                       { session.open = false }

func readName() (string, error) {
	session, err := openSession()
	if err != nil {
		return "", err
	}
	defer session.close()
	return session.query("select name")
}

func TestDefer(t *testing.T) {
	if name, err := readName(); name != "Ada" || err != nil {
		t.Error(name, err)
	}
}

func search(ctx context.Context, text string) (string, error) {
	select {
	case <-time.After(time.Hour):
		return "found " + text, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func quickSearch(ctx context.Context, text string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Millisecond)
	defer cancel()
	return search(ctx, text)
}

func TestContext(t *testing.T) {
	if _, err := quickSearch(context.Background(), "tea"); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}

func render(template string) string {
	if template == "" {
		panic("no template")
	}
	return "<p>" + template + "</p>"
}

func renderSafely(template string) (page string) {
	defer func() {
		if caught := recover(); caught != nil {
			page = fmt.Sprint("sorry: ", caught)
		}
	}()
	return render(template)
}

func TestPanics(t *testing.T) {
	if page := renderSafely(""); page != "sorry: no template" {
		t.Error(page)
	}
}
