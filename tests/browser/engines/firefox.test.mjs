// What matters most of the page works in Firefox. FAULTLINE_FIREFOX names the program.

import { launchFirefox } from "./firefox.mjs";
import { testEngine } from "./suite.mjs";

testEngine("Firefox", launchFirefox);
