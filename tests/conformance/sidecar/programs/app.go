// SPDX-License-Identifier: Apache-2.0

// The service of languages_test.py in Go. It calls through HTTP_PROXY.
package main

import (
	"bytes"
	"errors"
	"io"
	"log"
	"net/http"
	"os"
)

func post(cause *http.Request, url string, body []byte) ([]byte, error) {
	request, err := http.NewRequest("POST", url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("traceparent", cause.Header.Get("traceparent"))
	request.Header.Set("content-type", "text/plain")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		return nil, errors.New(response.Status)
	}
	return io.ReadAll(response.Body)
}

func handle(writer http.ResponseWriter, request *http.Request) {
	next := os.Getenv("NEXT")
	body, err := io.ReadAll(request.Body)
	if err == nil && request.URL.Path == "/events" {
		if body, err = post(request, "http://"+next+"/sign", body); err == nil {
			_, err = post(request, os.Getenv("SKERRY_SIDECAR_URL")+"/publish/to-"+next+"?type=signed", body)
		}
	}
	if err != nil {
		http.Error(writer, err.Error(), http.StatusInternalServerError)
		return
	}
	writer.Write(append(body, " go"...))
}

func main() {
	log.Fatal(http.ListenAndServe(os.Getenv("HOST")+":"+os.Getenv("PORT"), http.HandlerFunc(handle)))
}
