// Generates the page of options and limits from the docstrings of the options and the constants of the source.
// `node scripts/options.ts` writes the list of known options, against which the source checks its arguments.
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { pathToFileURL } from "node:url"
import { limits } from "./options/limits.ts"
import { sections } from "./options/sections.ts"
import { root } from "./run.ts"
import { knownOptions } from "./options/known.ts"

export const optionsPage = (): string =>
  [
    "# Options and limits",
    "This page lists the options of each function, followed by the [fixed limits](#limits). You can write a duration in\n" +
    "any form that Effect accepts, such as " +
    '`"5 seconds"`, `"200 millis"`, or a number of milliseconds.\n' +
    "Sworm rejects months and years, but Effect's own functions, such as `DurableClock.sleep`, ignore them.\n" +
    "The API reference and your editor show further details.",
    ...sections(),
    ...limits()
  ].join("\n\n") + "\n"

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  writeFileSync(join(root, "src/util/options/knownOptions.ts"), knownOptions())
}
