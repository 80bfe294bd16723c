// SPDX-License-Identifier: Apache-2.0
package peer;

import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** A Spring service that shows what it sees of its registry and its configuration. */
@EnableAutoConfiguration
@RestController
public class Client {
  record Instance(String id, String host, int port, boolean secure, Map<String, String> metadata) {}

  @Autowired DiscoveryClient discovery;
  @Autowired Environment environment;

  @GetMapping(path = "/instances/{service}", produces = "application/json")
  List<Instance> instances(@PathVariable String service) {
    return discovery.getInstances(service).stream()
        .map(it -> new Instance(it.getInstanceId(), it.getHost(), it.getPort(), it.isSecure(), it.getMetadata()))
        .toList();
  }

  @GetMapping("/property/{name}")
  String property(@PathVariable String name) {
    return environment.getProperty(name, "");
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Client.class, arguments);
  }
}
