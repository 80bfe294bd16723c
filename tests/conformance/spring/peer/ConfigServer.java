// SPDX-License-Identifier: Apache-2.0
package peer;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Base64;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.config.server.EnableConfigServer;
import org.springframework.context.annotation.Bean;

@EnableAutoConfiguration
@EnableConfigServer
public class ConfigServer {
  /** With peer.login=USER:PASSWORD, reading needs that login. */
  @Bean
  Filter login(@Value("${peer.login:}") String login) {
    String expected = "Basic " + Base64.getEncoder().encodeToString(login.getBytes());
    return (request, response, next) -> {
      HttpServletRequest http = (HttpServletRequest) request;
      if (login.isEmpty() || !http.getMethod().equals("GET") || expected.equals(http.getHeader("Authorization"))) {
        next.doFilter(request, response);
      } else {
        ((HttpServletResponse) response).setStatus(401);
      }
    };
  }

  public static void main(String[] arguments) {
    SpringApplication.run(ConfigServer.class, arguments);
  }
}
