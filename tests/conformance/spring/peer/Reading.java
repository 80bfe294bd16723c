// SPDX-License-Identifier: Apache-2.0
package peer;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** For each folder, writes the file "result": what Spring Boot reads from its documents, or why it refuses them. */
public class Reading {
  public enum Mode { FAST, VERY_SAFE }

  public record Server(String hostName, Integer port) {}

  public record App(String text, Long maxItems, Double ratio, Boolean enabled, Mode mode, Duration timeout,
      List<String> hosts, List<Integer> ports, Server main, List<Server> servers, Map<String, String> levels,
      Map<String, Server> pools, Map<String, List<String>> groups) {}

  public static void main(String[] folders) throws Exception {
    ObjectMapper json = new ObjectMapper().registerModule(new JavaTimeModule())
        .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    for (String folder : folders) {
      StandardEnvironment environment = new StandardEnvironment();
      environment.getPropertySources().addFirst(new MapPropertySource("arguments", Map.of(
          "spring.application.name", "probe", "spring.config.name", "application,probe",
          "spring.config.location", "file:" + folder + "/",
          "spring.profiles.active", Files.readString(Path.of(folder, "profiles")))));
      Object result;
      try {
        ConfigurationPropertySources.attach(environment);
        ConfigDataEnvironmentPostProcessor.applyTo(environment);
        result = Binder.get(environment).bindOrCreate("app", App.class);
      } catch (RuntimeException refusal) {
        result = refusal.toString();
      }
      json.writeValue(Path.of(folder, "result").toFile(), result);
    }
  }
}
