/** Starts and drives nodes of `bank.ts`. */
import { assert } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { isDeepStrictEqual } from "node:util"
import {
  type CommandFailed,
  NeverCame,
  type NodeGone,
  same,
  start,
  type TestNode,
  waitUntil
} from "../cluster/harness.ts"
import { startServer } from "../adapters/postgres/servers.ts"
import type { Commands } from "./bank.ts"
import { type Release, sourcesOf, unpack } from "./version.ts"

/** Gossip with the store in SQLite or in PostgreSQL, or the PostgreSQL backend with that store, also with `sleepingNames`. */
export type Setup = "sqlite" | "postgres" | "backend" | "sleeping"

export interface Database {
  readonly setup: Setup
  /** The file, or the server's URL. */
  readonly place: string
}

export type Account = Commands["open"]["takes"]

/** Creates an empty database, which ends with the scope. */
export const makeDatabase = (setup: Setup): Effect.Effect<Database, unknown, Scope.Scope> =>
  setup === "sqlite"
    ? Effect.acquireRelease(
      Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-bank-"))),
      (folder) => Effect.sync(() => rmSync(folder, { recursive: true, force: true }))
    ).pipe(Effect.map((folder) => ({ setup, place: join(folder, "bank.db") })))
    : Effect.map(startServer(), ({ url }) => ({ setup, place: url }))

const sources = sourcesOf("bank.ts", "commands.ts")

/** Starts a node. With `clockMs`, its wall clock shows that time until the command `setClock`. */
export const startBank = (
  version: Release | "today",
  database: Database,
  options: { readonly id: string; readonly join?: ReadonlyArray<string>; readonly clockMs?: number }
): Effect.Effect<TestNode, NodeGone | NeverCame, Scope.Scope> => {
  const folder = version === "today" ? unpack(sources).today : unpack(sources, version).released
  return start(same, { ...options, ...database }, { program: join(folder, "bank.ts") })
}

export const ask = <C extends keyof Commands>(
  node: TestNode,
  command: C,
  takes: Commands[C]["takes"]
): Effect.Effect<Commands[C]["answers"], CommandFailed | NodeGone> =>
  node.ask(command as never, takes as never) as Effect.Effect<never, CommandFailed | NodeGone>

/** Returns the reason of the error with which a command fails, or its tag if it has none. */
export const failureOf = <A>(command: Effect.Effect<A, CommandFailed | NodeGone>): Effect.Effect<string, A> =>
  Effect.map(
    Effect.flip(command),
    (failed) => failed._tag === "CommandFailed" ? failed.error.reason ?? failed.error.tag : failed.message
  )

/** Waits until `look` returns the expected value. Fails with the difference if it never does. */
export const becomes = <A, E, R = never>(
  what: string,
  look: Effect.Effect<A, E, R>,
  expected: NoInfer<A>
): Effect.Effect<void, E, R> => {
  let last: A | undefined
  const isThere = Effect.map(look, (seen) => isDeepStrictEqual(last = seen, expected))
  return Effect.catchIf(
    Effect.asVoid(waitUntil(what, isThere)),
    (error): error is NeverCame => error instanceof NeverCame,
    ({ message }) => Effect.sync(() => assert.deepStrictEqual(last, expected, message))
  ) as Effect.Effect<void, E, R>
}

/** What `read` returns for an account with this part of its state. */
export const statementOf = (
  { name }: Account,
  state: Pick<Commands["read"]["answers"], "balance" | "orders" | "bells">
): Commands["read"]["answers"] => ({
  owner: `owner of ${name}`,
  since: "2026-01-01T00:00:00.000Z",
  bytes: [0, 255],
  large: String(2n ** 70n),
  ...state
})
