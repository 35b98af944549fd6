/** Fails the start of a node that finds a running node whose release can't be in one cluster with this one. */
import { Effect } from "effect"
import { otherReleaseReason } from "../protocol/rules/versions.ts"
import { InvalidInput } from "../SwormError.ts"
import type { ClusterBackend } from "./backend.ts"

/**
 * A slow discovery or store delays the start by at most this time. If the backend finds such a node later, this node
 * stays outside its cluster instead.
 */
const MAX_WAIT_MS = 3000

export const requireOneRelease = (backend: ClusterBackend): Effect.Effect<void, InvalidInput> =>
  backend.nodeOfOtherRelease.pipe(
    Effect.timeoutOrElse({ duration: MAX_WAIT_MS, orElse: () => Effect.undefined }),
    Effect.flatMap((node) =>
      node === undefined
        ? Effect.void
        : Effect.fail(new InvalidInput({ what: "cluster", detail: otherReleaseReason(node) }))
    )
  )
