// Both programs of examples/deploy run with the permissions of the Deno image in examples/deploy/README.md.
import { Effect } from "effect"
import { randomUUID } from "node:crypto"
import { expect } from "vitest"
import { withSystemDns } from "../adapters/discovery/systemDns.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { withRuntime } from "../eviction/children.ts"
import { needing, onLinux } from "../support/needs.ts"
import { commands, container, gossipContainer, statefulSet } from "./manifests.ts"
import { podStarter, type StartPod } from "./pods.ts"

const images = commands.filter(([runtime]) => runtime === "deno")
const secrets = { secret: randomUUID(), token: randomUUID() }

const serveAndStop = (start: StartPod, podCount: number): Effect.Effect<void> =>
  Effect.promise(async () => {
    const pods = await Promise.all(Array.from({ length: podCount }, () => start()))
    for (const [at, pod] of pods.entries()) await pod.counts("POST", at + 1)
    expect(await pods[0]!.stop(), pods[0]!.output).toBe(0)
    for (const { output } of pods) expect(output).not.toMatch(/NotCapable|--allow-/)
  })

needing(withRuntime("deno"), withPostgres, onLinux).live(
  "the Deno image runs the program with a database",
  Effect.fnUntraced(function* () {
    const database = (yield* startServer()).url
    yield* serveAndStop(yield* podStarter("main.ts", container.env!, { ...secrets, database }, images), 1)
  }),
  240_000
)

needing(withRuntime("deno"), withSystemDns).live(
  "the Deno image runs the program without a database, whose pods find each other by DNS",
  Effect.fnUntraced(function* () {
    yield* serveAndStop(yield* podStarter("gossip.ts", gossipContainer.env!, secrets, images), statefulSet.replicas!)
  }),
  240_000
)
