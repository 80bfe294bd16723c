// SPDX-License-Identifier: Apache-2.0
package peer;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseBody;
import org.springframework.web.bind.annotation.SessionAttribute;

/** The site of tests/conformance/gateway/frameworks/apps.py in Spring Boot. */
@EnableAutoConfiguration
@Controller
public class Site {
  @Value("${site.folder}")
  String folder;

  @GetMapping("/")
  @ResponseBody
  String index() throws IOException {
    return page("login.html").replace("BASE", ".");
  }

  @GetMapping("/generated")
  @ResponseBody
  String generated(HttpServletRequest request) throws IOException {
    return page("login.html").replace("BASE", request.getContextPath());
  }

  @PostMapping("/login")
  String login(@RequestParam String name, HttpSession session) {
    session.setAttribute("name", name);
    return "redirect:/account";
  }

  @GetMapping("/account")
  String addSlash() {
    return "redirect:/account/";
  }

  @GetMapping("/account/")
  @ResponseBody
  String account(@SessionAttribute String name) throws IOException {
    return page("account.html").replace("NAME", name);
  }

  @PostMapping("/logout")
  String logout(HttpSession session, HttpServletResponse response) {
    session.invalidate();
    Cookie expired = new Cookie("JSESSIONID", "");
    expired.setPath("/");
    expired.setMaxAge(0);
    response.addCookie(expired);
    return "redirect:/";
  }

  private String page(String name) throws IOException {
    return Files.readString(Path.of(folder, name));
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Site.class, arguments);
  }
}
