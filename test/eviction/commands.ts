/** The side of a program that `children.ts` has started: it reads commands from its stdin, and ends with it. */
import process from "node:process"
import { createInterface } from "node:readline"

export const REPLY = "reply "

/** The ways in which a program ends without closing its node. */
export const endings = {
  "process.exit": () => process.exit(1),
  "an uncaught exception": () => {
    throw new Error("Provoked by the test")
  },
  "an unhandled rejection": () => void Promise.reject(new Error("Provoked by the test"))
}

export type Ending = keyof typeof endings

export const serveCommands = (commands: Record<string, (argument: never) => unknown>): void => {
  const all: typeof commands = { ...commands, end: (how: Ending) => void setTimeout(endings[how]) }
  createInterface({ input: process.stdin }).on("close", () => process.exit()).on("line", async (line) => {
    const { argument, command, id } = JSON.parse(line)
    console.log(REPLY + JSON.stringify({ id, value: await all[command]!(argument as never) }))
  })
}
