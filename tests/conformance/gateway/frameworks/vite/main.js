// SPDX-License-Identifier: Apache-2.0
/* global document */
import "./style.css";

document.querySelector("h1").textContent = "Tea";
import.meta.hot.accept();
