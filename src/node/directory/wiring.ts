/** Builds a node's directory from the backend's membership and replicated entries. */
import { Clock, Effect } from "effect"
import type { ClusterBackend } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import type { RegistryChange } from "../../Registry.ts"
import { Topic } from "../../util/concurrency/topic.ts"
import type { LateBound } from "../../util/lateBound.ts"
import { monotonicMs, wallMs } from "../../util/time/clocks.ts"
import { ColdStorageThreshold, CoolAfterMs } from "./coldStorageManager.ts"
import { Directory, type DirectoryListener } from "./directory.ts"

/**
 * Creates the directory. The backend is connected later through a port, because the backend writes into the directory
 * while it is being built.
 */
export const makeDirectory = Effect.fnUntraced(function* (
  backend: LateBound<Pick<ClusterBackend, "members" | "sections">>,
  listener: LateBound<DirectoryListener>
): Effect.fn.Return<Directory> {
  const clock = yield* Clock.Clock
  return new Directory({
    isGone: (section) => backend.part.members.isGone(section),
    isOwn: (section) => section === backend.connected?.sections.replica.own,
    hasLeft: (section) => {
      const member = backend.part.members.member(nodeOf(section))
      return member?.status === "left" && sectionOf(member) === section
    },
    cold: () => backend.part.sections.replica,
    coolAfterMs: yield* CoolAfterMs,
    coolFrom: yield* ColdStorageThreshold,
    nowMs: monotonicMs(clock),
    wallMs: wallMs(clock),
    listener
  }, yield* Topic.make<RegistryChange>(4096))
})
