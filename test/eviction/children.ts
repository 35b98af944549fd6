/** Starts programs that serve commands (`commands.ts`), and kills them with the scope. */
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { rmSync } from "node:fs"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import { findRuntime, type RuntimeName } from "../../scripts/runtimes.ts"
import { waitUntil } from "../cluster/wait.ts"
import type { Need } from "../support/needs.ts"
import { type Ending, REPLY } from "./commands.ts"

export const withRuntime = (name: RuntimeName): Need => ({
  isMet: findRuntime(name) !== undefined,
  otherwise: `no "${name}" in PATH: install it`
})

/** The path of the marker in the description of a port. */
export const markerOf = (port: string): string => `/dev/shm/sworm-${port.split(" ")[1]}`

export const removeMarker = (port: string | undefined): Effect.Effect<void> =>
  Effect.sync(() => port === undefined ? undefined : rmSync(markerOf(port), { force: true }))

export type Child = Effect.Success<ReturnType<typeof startChild>>

/** `flags` replace those with which the runtime usually runs a program. */
export const startChild = Effect.fnUntraced(function* (name: RuntimeName, file: string, flags?: ReadonlyArray<string>) {
  const [runtime, path] = [findRuntime(name)!, fileURLToPath(new URL(file, import.meta.url))]
  const child = spawn(runtime.command, flags === undefined ? runtime.argsFor(path) : [...flags, path])
  const replies = new Map<number, { readonly value: unknown }>()
  let [output, commands, hasEnded] = ["", 0, false]
  child.on("close", () => hasEnded = true)
  child.stdin.on("error", () => {})
  child.stderr.on("data", (data) => output += data)
  createInterface({ input: child.stdout }).on("line", (line) => {
    if (!line.startsWith(REPLY)) return void (output += `${line}\n`)
    const reply = JSON.parse(line.slice(REPLY.length))
    replies.set(reply.id, reply)
  })
  const signal = (signal: NodeJS.Signals) => Effect.sync(() => void child.kill(signal))
  const ended = waitUntil("the program has ended", () => hasEnded)
  const kill = Effect.andThen(signal("SIGKILL"), ended)
  // The output is shown only if the test fails.
  yield* Effect.addFinalizer(() => Effect.map(Effect.orDie(kill), () => console.log(output)))
  const send = (command: string, argument: unknown) =>
    Effect.sync(() => {
      child.stdin.write(`${JSON.stringify({ id: ++commands, command, argument })}\n`)
      return commands
    })
  const ask = Effect.fnUntraced(function* <A>(command: string, argument?: unknown) {
    const id = yield* send(command, argument)
    yield* waitUntil(`"${command}" has a reply`, () => replies.has(id) || hasEnded)
    return replies.has(id) ? replies.get(id)!.value as A : yield* Effect.die(`The program has ended: ${output}`)
  })
  return { ask, signal, kill, end: (how: Ending) => Effect.andThen(send("end", how), ended), output: () => output }
})
