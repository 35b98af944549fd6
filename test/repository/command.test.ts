// docs/command.md has the subcommands and flags that the command has.
import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { COMMAND_PAGE, helpOf, withSubcommands } from "../../scripts/command.ts"

it("docs/command.md matches the command: `node scripts/command.ts` writes it", async () => {
  const page = readFileSync(COMMAND_PAGE, "utf8")
  expect(page).toBe(await withSubcommands(page))
  for (const text of ["### sworm state set NAME FILE", "`--drop-state`", "Default: `4100`"]) {
    expect(page).toContain(text)
  }
})

it("the help has each subcommand in a group with a short line, and examples whose flags exist", async () => {
  const { examples = [], subcommands = [] } = await helpOf([])
  for (const { commands, group } of subcommands) {
    expect(group).toBeDefined()
    for (const { description, shortDescription = description } of commands) {
      expect(shortDescription).toMatch(/^.{1,68}$/)
    }
  }
  expect(examples).not.toEqual([])
  for (const { command } of examples) {
    const { flags, usage } = await helpOf([command.split(" ")[1]!])
    expect(usage).toContain(command.split(" ", 2).join(" "))
    for (const [, flag] of command.matchAll(/ --(?!help)(\S+)/g)) expect(flags.map(({ name }) => name)).toContain(flag)
  }
})
