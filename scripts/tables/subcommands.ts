// The list of subcommands, from the help of the command.
import { Effect, Option } from "effect"
import { CliOutput, type HelpDoc } from "effect/cli"
import { readFileSync } from "node:fs"
import { main } from "../../adapters/cli/mod.ts"

/** Flags that docs/command.md explains once for all subcommands. */
const SHARED = ["url", "token", "json", "sworm"]

/** Returns the help of a subcommand, or of the whole command for an empty path. */
export const helpOf = async (path: ReadonlyArray<string>): Promise<HelpDoc.HelpDoc> => {
  const events: Array<CliOutput.Presenter.Event> = []
  const presenter = CliOutput.layerPresenter({ present: (event) => Effect.sync(() => void events.push(event)) })
  await Effect.runPromise(Effect.provide(main([...path, "--help"]), presenter))
  if (events[0]?._tag !== "Help") throw new Error(`"sworm ${path.join(" ")}" has no help`)
  return events[0].helpDoc
}

const itemOf = (label: string, { defaultValue, description }: HelpDoc.ArgDoc | HelpDoc.FlagDoc): string => {
  const text = Option.getOrThrowWith(description, () => new Error(`${label} has no description`))
  // a default that depends on the machine is described in words
  const isShown = Boolean(defaultValue) && !/default:/i.test(text)
  return `- \`${label}\`: ${sentenceOf(text)}${isShown ? ` Default: \`${defaultValue}\`.` : ""}`
}

/** Marks JSON, flags and variables as code. */
const sentenceOf = (text: string): string => `${text.replace(/\{.*\}|--\w+|\b\w+_\w+/g, "`$&`")}.`

const usageOf = ({ name, required, variadic }: HelpDoc.ArgDoc): string => {
  const word = name.toUpperCase() + (variadic ? "…" : "")
  return required ? word : `[${word}]`
}

/** The further text about a subcommand, by its words. */
export const notes: ReadonlyMap<string, string> = new Map(
  readFileSync(new URL("subcommandNotes.md", import.meta.url), "utf8").split(/^## /m).slice(1)
    .map((section) => [section.split("\n")[0]!, section.replace(/^.*/, "").trim()])
)

const sectionsOf = async (path: ReadonlyArray<string>): Promise<ReadonlyArray<string>> => {
  const { args = [], description, flags, subcommands = [] } = await helpOf(path)
  const names = subcommands.flatMap(({ commands }) => commands.map(({ name }) => name))
  if (names.length > 0) return (await Promise.all(names.map((name) => sectionsOf([...path, name])))).flat()
  const items = [
    ...args.filter((one) => Option.isSome(one.description)).map((one) => itemOf(one.name.toUpperCase(), one)),
    ...flags.filter(({ name }) => !SHARED.includes(name))
      .map((one) => itemOf(`--${one.name}${one.type === "boolean" ? "" : one.type === "string" ? "=TEXT" : "=N"}`, one))
  ]
  const heading = ["## sworm", ...path, ...args.map(usageOf)].join(" ")
  return [heading, sentenceOf(description), items.join("\n"), notes.get(path.join(" ")) ?? ""].filter((block) =>
    block !== ""
  )
}

export const subcommandsPage = async (): Promise<string> =>
  [
    "# Subcommands",
    "[The command](../command.md) explains the flags that all subcommands share, and the exit codes. Control " +
    "characters in names and data are printed as escape sequences such as `\\u001b`, also in JSON. Only the output of " +
    "your own program under `sworm run` is passed on unchanged.",
    ...await sectionsOf([])
  ].join("\n\n") + "\n"
