// SPDX-License-Identifier: Apache-2.0
package peer;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalancerInterceptor;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.client.RestTemplate;

/** A Client with the routes of the discovery tests' own service. It calls through Spring Cloud LoadBalancer. */
public class Caller extends Client {
  @Autowired LoadBalancerInterceptor balancer;

  @GetMapping("/id")
  String id() {
    return "spring";
  }

  @GetMapping("/call/{service}")
  String call(@PathVariable String service) {
    RestTemplate template = new RestTemplate();
    template.getInterceptors().add(balancer);
    return template.getForObject("http://" + service + "/id", String.class);
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Caller.class, arguments);
  }
}
