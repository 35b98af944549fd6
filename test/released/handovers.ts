/** Declares the tests in which nodes of different versions use one database, one after the other. */
import { describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { timeout_ms } from "../cluster/wait.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { type Database, makeDatabase } from "./banks.ts"
import { importWithRelease, latest, type Release } from "./version.ts"

export interface Handover<Program> {
  readonly database: Database
  readonly writer: Program
  readonly reader: Program
  /** Both handovers of a test use the same database, and the upgrade comes first. */
  readonly step: "upgrade" | "rollback"
}

/**
 * On SQLite and on PostgreSQL, hands a database from each release to this version, and then back to the latest release.
 * `today` is the module in `file`, which each release runs as well.
 */
export const describeHandovers = <Program>(
  title: string,
  { file, releases, today }: {
    readonly file: string
    readonly releases: ReadonlyArray<Release>
    readonly today: Program
  },
  handOver: (handover: Handover<Program>) => Effect.Effect<void, unknown, Scope.Scope>
): void => {
  const programOf = (release: Release) => Effect.promise(() => importWithRelease<Program>(release, file))
  const upgradeAndRollBack = Effect.fnUntraced(function* (release: Release, setup: "sqlite" | "postgres") {
    const database = yield* makeDatabase(setup)
    yield* handOver({ database, writer: yield* programOf(release), reader: today, step: "upgrade" })
    yield* handOver({ database, writer: today, reader: yield* programOf(latest), step: "rollback" })
  })
  describe.for(releases)(`${title}, after an upgrade from %s and a rollback to ${latest}`, (release) => {
    it.live("on SQLite", () => upgradeAndRollBack(release, "sqlite"), timeout_ms)
    needing(withPostgres).live("on PostgreSQL", () => upgradeAndRollBack(release, "postgres"), timeout_ms)
  })
}
