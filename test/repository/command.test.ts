// The help of the command, and the list of subcommands that is generated from it.
import { expect, it } from "vitest"
import { helpOf, notes, subcommandsPage } from "../../scripts/tables/subcommands.ts"

it("the list of subcommands has their arguments, flags, defaults and notes", async () => {
  const page = await subcommandsPage()
  for (const text of ["## sworm state set NAME FILE", "`--drop-state`", "Default: `4100`", ...notes.values()]) {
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
