/**
 * Freezes a node, as an operating-system process, for longer than its lease, and resumes it: other nodes have its names, and
 * its writes are refused.
 */
import { assert } from "@effect/vitest"
import { Effect, type Scope, Stream } from "effect"
import { spawn } from "node:child_process"
import process from "node:process"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import type { EtcdClient } from "../../../adapters/etcd/EtcdClient.ts"
import { note, same } from "../../cluster/harness.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { KEY, pad, type Told } from "./told.ts"

const program = fileURLToPath(new URL("./program.ts", import.meta.url))

/** Starts `program.ts` as a process, and collects what it prints. */
export const startNode = (id: string, address: string) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const child = spawn(same.command, same.argsFor(program, [id, address]), { stdio: ["pipe", "pipe", "inherit"] })
      note(child.pid!)
      const told: Array<Told> = []
      // log lines are none of it
      createInterface({ input: child.stdout }).on(
        "line",
        (line) => void (line[0] === "{" && told.push(JSON.parse(line)))
      )
      const last = (what: Told["what"]): Told | undefined => told.findLast((one) => one.what === what)
      return { id, told, last, signal: (name: NodeJS.Signals) => void process.kill(child.pid!, name), child }
    }),
    ({ child }) =>
      Effect.callback<void>((resume) => {
        if (child.exitCode !== null || child.signalCode !== null) return resume(Effect.void)
        child.once("exit", () => resume(Effect.void))
        child.kill("SIGKILL")
      })
  )

/** `address` is that of the store for the nodes, and `etcd` a client of the same one. */
export const freezeHolder = (address: string, etcd: EtcdClient): Effect.Effect<void, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const { revision } = yield* etcd.put(KEY, pad(0))
    const nodes = [yield* startNode("a", address), yield* startNode("b", address)] as const
    yield* waitUntil("both call it", () => nodes.every(({ last }) => last("was answered") !== undefined))
    const holder = nodes.find(({ last }) => last("handled") !== undefined)!
    const other = nodes.find((node) => node !== holder)!
    const before = holder.last("handled")!.epoch
    holder.signal("SIGSTOP")
    yield* waitUntil("another copy serves", () => (other.last("handled")?.epoch ?? 0) > before, "30 seconds")
    const thawedMs = Date.now()
    holder.signal("SIGCONT")
    yield* waitUntil("it is answered by the other copy", () => (holder.last("was answered")?.atMs ?? 0) > thawedMs)
    const late = holder.told.filter(({ atMs, epoch, what }) =>
      atMs >= thawedMs && epoch === before && what !== "was refused"
    )
    // a call that was frozen between the check of the lease and the handler continues, but its write is refused
    assert.isAtMost(late.length, 1)
    assert.isTrue(late.every(({ what }) => what === "handled"), JSON.stringify(late))
    const { revision: last } = yield* etcd.range({ key: KEY })
    const epochs: Array<string> = []
    yield* etcd.watch({ key: KEY }, { from: revision }).pipe(
      Stream.takeUntil((batch) => batch.revision >= last),
      Stream.runForEach(({ events }) =>
        Effect.sync(() => {
          for (const event of events) {
            if (event.type === "put") epochs.push(new TextDecoder().decode(event.kv.value))
          }
        })
      )
    )
    assert.isAbove(new Set(epochs).size, 2)
    assert.deepStrictEqual(epochs, epochs.toSorted(), "no write of a lower epoch after one of a higher")
  })
