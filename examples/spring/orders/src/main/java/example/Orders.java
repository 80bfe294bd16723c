// SPDX-License-Identifier: Apache-2.0
package example;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.DeferringLoadBalancerInterceptor;
import org.springframework.core.env.Environment;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** Takes orders, and asks the C++ service "pricing" what they cost. It uses nothing of Skerry. */
@SpringBootApplication
@RestController
public class Orders {
  record Order(String customer, int count) {}

  record Quote(String customer, long cents, String currency) {}

  record Summary(String currency, Quote lastQuote) {}

  private final RestClient pricing;
  private final Environment environment;
  private final ObjectMapper json;
  private volatile Quote lastQuote;

  Orders(RestClient.Builder builder, DeferringLoadBalancerInterceptor balancer, Environment environment,
      ObjectMapper json) {
    this.pricing = builder.baseUrl("http://pricing").requestInterceptor(balancer).build();
    this.environment = environment;
    this.json = json;
  }

  @PostMapping("/orders")
  Quote order(@RequestBody Order order) {
    return pricing.post().uri("/quotes").body(order).retrieve().body(Quote.class);
  }

  @GetMapping("/orders")
  Summary summary() {
    return new Summary(environment.getProperty("shop.currency"), lastQuote);
  }

  /** Called by "pricing". */
  @GetMapping("/tiers/{customer}")
  String tier(@PathVariable String customer) {
    return customer.equals("c1") ? "gold" : "standard";
  }

  @KafkaListener(topics = "quotes")
  void quoted(String event) throws JsonProcessingException {
    lastQuote = json.readValue(event, Quote.class);
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Orders.class, arguments);
  }
}
