gateway:
  routes:
    - path_prefix: /api
      respond: {body: "hello\n"}
      stages:
        app_build: {minimum: 412}
