// docs/command.md has the subcommands and flags that the command has.
import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { COMMAND_PAGE, withSubcommands } from "../../scripts/command.ts"

it("docs/command.md matches the command: `node scripts/command.ts` writes it", async () => {
  const page = readFileSync(COMMAND_PAGE, "utf8")
  expect(page).toBe(await withSubcommands(page))
  for (const text of ["### sworm state set NAME FILE", "`--drop-state`", "Default: `4100`"]) {
    expect(page).toContain(text)
  }
})
