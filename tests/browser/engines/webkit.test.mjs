// What matters most of the page works in WebKit, the engine of Safari. FAULTLINE_WEBKIT_DRIVER names WebKitWebDriver.

import { testEngine } from "./suite.mjs";
import { launchWebKit } from "./webkit.mjs";

testEngine("WebKit", launchWebKit);
