// SPDX-License-Identifier: Apache-2.0

// The Go side of docs/learn/async.md. Its other side is ../patterns_test.cc, with the same names in the same order.
package async

import (
	"context"
	"reflect"
	"sort"
	"sync"
	"testing"
)

func count(ctx context.Context, last int) <-chan int {
	out := make(chan int)
	go func() {
		defer close(out)
		for i := 1; i <= last; i++ {
			select {
			case out <- i:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}

func square(ctx context.Context, in <-chan int) <-chan int {
	out := make(chan int)
	go func() {
		defer close(out)
		for number := range in {
			select {
			case out <- number * number:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}

func sumOfSquares(ctx context.Context, last int) int {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sum := 0
	for number := range square(ctx, count(ctx, last)) {
		sum += number
	}
	return sum
}

func TestPipeline(t *testing.T) {
	if sum := sumOfSquares(context.Background(), 4); sum != 30 {
		t.Error(sum)
	}
}

func fetch(ctx context.Context, mirror string) (string, error) {
	if mirror == "near" {
		return "page from " + mirror, nil
	}
	<-ctx.Done()
	return "", ctx.Err()
}

func fetchFirst(ctx context.Context, mirrors ...string) (string, error) {
	type answer struct {
		page string
		err  error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan answer, len(mirrors))
	for _, mirror := range mirrors {
		go func(mirror string) {
			page, err := fetch(ctx, mirror)
			answers <- answer{page, err}
		}(mirror)
	}
	first := <-answers
	return first.page, first.err
}

func TestFirstAnswer(t *testing.T) {
	if page, err := fetchFirst(context.Background(), "far", "near"); page != "page from near" || err != nil {
		t.Error(page, err)
	}
}

func merge(inputs []<-chan int) <-chan int {
	out := make(chan int)
	var group sync.WaitGroup
	for _, input := range inputs {
		group.Add(1)
		go func(input <-chan int) {
			defer group.Done()
			for number := range input {
				out <- number
			}
		}(input)
	}
	go func() {
		group.Wait()
		close(out)
	}()
	return out
}

func TestFanIn(t *testing.T) {
	ctx := context.Background()
	var numbers []int
	for number := range merge([]<-chan int{count(ctx, 2), count(ctx, 3)}) {
		numbers = append(numbers, number)
	}
	sort.Ints(numbers)
	if !reflect.DeepEqual(numbers, []int{1, 1, 2, 2, 3}) {
		t.Error(numbers)
	}
}

func resize(image int) (int, error) { return image / 2, nil }

func resizeAll(images []int) ([]int, error) {
	resized := make([]int, len(images))
	errs := make([]error, len(images))
	jobs := make(chan int)
	var group sync.WaitGroup
	for worker := 0; worker < 4; worker++ {
		group.Add(1)
		go func() {
			defer group.Done()
			for i := range jobs {
				resized[i], errs[i] = resize(images[i])
			}
		}()
	}
	for i := range images {
		jobs <- i
	}
	close(jobs)
	group.Wait()
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return resized, nil
}

func TestWorkerPool(t *testing.T) {
	if resized, err := resizeAll([]int{2, 4, 6}); !reflect.DeepEqual(resized, []int{1, 2, 3}) || err != nil {
		t.Error(resized, err)
	}
}

type Stock struct {
	mutex sync.Mutex
	once  sync.Once
	items map[string]int
}

func (stock *Stock) Take(item string) bool {
	stock.once.Do(func() { stock.items = map[string]int{"tea": 2} })
	stock.mutex.Lock()
	defer stock.mutex.Unlock()
	if stock.items[item] == 0 {
		return false
	}
	stock.items[item]--
	return true
}

func TestLocks(t *testing.T) {
	var stock Stock
	if !stock.Take("tea") || !stock.Take("tea") || stock.Take("tea") {
		t.Error(stock.items)
	}
}
