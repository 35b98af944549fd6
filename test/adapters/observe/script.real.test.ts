// The script and the style sheet that nodes serve are bundled from adapters/observe/page/browser, and checked in.
import { assert, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { pageModules } from "../../../scripts/page.ts"

it("the dashboard's script and style sheet are up to date: `node scripts/page.ts` writes them", () => {
  for (const [path, text] of pageModules()) assert.isTrue(readFileSync(path, "utf8") === text, path)
})
