/** Builds a node's directory from the backend's membership and replicated entries. */
import { Clock, Effect } from "effect"
import type { Backend } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/views.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import type { RegistryChange } from "../../Registry.ts"
import { steadyMs, wallMs } from "../../util/clocks.ts"
import type { Port } from "../../util/port.ts"
import { Topic } from "../../util/topic.ts"
import { Directory, type DirectoryListener } from "./directory.ts"
import { CoolAfterMs, CoolFrom } from "./restingNames.ts"

/**
 * Creates the directory. The backend is connected later through a port, because the backend writes into the directory
 * while it is being built.
 */
export const makeDirectory = Effect.fnUntraced(function* (
  backend: Port<Pick<Backend, "members" | "sections">>,
  listener: Port<DirectoryListener>
): Effect.fn.Return<Directory> {
  const clock = yield* Clock.Clock
  return new Directory({
    isGone: (section) => backend.part.members.isGone(section),
    hasLeft: (section) => {
      const member = backend.part.members.member(nodeOf(section))
      return member?.status === "left" && sectionOf(member) === section
    },
    cold: () => backend.part.sections.replica,
    coolAfterMs: yield* CoolAfterMs,
    coolFrom: yield* CoolFrom,
    nowMs: steadyMs(clock),
    wallMs: wallMs(clock),
    listener
  }, yield* Topic.make<RegistryChange>(4096))
})
