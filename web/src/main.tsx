// SPDX-License-Identifier: Apache-2.0
import { render } from "preact";
import "./style/base.css";
import "./style/controls.css";
import "./style/parts.css";
import "./style/services.css";
import "./style/traces.css";
import "./style/waterfall.css";
import "./style/span_details.css";
import "./style/lineage.css";
// After the shared style sheets, so that those of the pages take precedence.
import { App } from "./app";

render(<App />, document.getElementById("page")!);
