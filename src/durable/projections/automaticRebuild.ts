/** Rebuilds a projection whose identity has changed (`durable/projections/identityRules.ts`). */
import { Effect } from "effect"
import { beginRebuild, type IdentityRecord, isDeployUnfinished } from "./identityRules.ts"
import { observed, projectionHosts, updateIdentity } from "./storedIdentity.ts"
import type { TableAccess } from "./tableAccess.ts"
import { checkIfForeign } from "./tableComparison.ts"
import type { WriterContext } from "./writerContext.ts"

/**
 * Starts the rebuild of an outdated table, unless a deploy is unfinished, or the table looks foreign and nobody has
 * confirmed it. Returns whether the projection's status has changed.
 */
export const rebuildIfReady = Effect.fnUntraced(function* (
  writing: WriterContext,
  table: TableAccess,
  { isConfirmed }: IdentityRecord
): Effect.fn.Return<boolean, unknown> {
  const { notifyBuilder, stored } = writing
  const isDeploying = (): boolean => isDeployUnfinished(projectionHosts(stored.core, stored.prefix))
  if (isDeploying()) return false
  const finding = isConfirmed ? "own" : yield* checkIfForeign(writing)
  if (finding !== "own" || isDeploying()) return finding === "foreign"
  // The build is discarded first, so that a crash can't leave the new identity with the old build.
  yield* stored.restartBuild((right) => right)
  const writer = yield* table.identity
  yield* updateIdentity(stored, (record) => observed(stored, beginRebuild(record, writer)))
  yield* notifyBuilder
  return true
})
