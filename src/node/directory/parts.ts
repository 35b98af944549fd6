/** Builds the directory of a node, on the members and the replica of its backend. */
import { Clock, Effect } from "effect"
import type { Backend } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/views.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import type { Replica } from "../../protocol/rules/replica.ts"
import type { RegistryChange } from "../../Registry.ts"
import { steadyMs, wallMs } from "../../util/clocks.ts"
import type { Port } from "../../util/port.ts"
import { Topic } from "../../util/topic.ts"
import { Directory, type DirectoryListener } from "./directory.ts"
import { CoolAfterMs, CoolFrom } from "./restingNames.ts"

/** The backend is a port, since it writes into the directory from its first moment. */
export const makeDirectory = Effect.fnUntraced(function* (
  backend: Port<Pick<Backend, "members" | "sections">>,
  listener: Port<DirectoryListener>
): Effect.fn.Return<Directory> {
  const clock = yield* Clock.Clock
  const replica = (): Replica => backend.part.sections.replica
  return new Directory({
    isGone: (section) => backend.part.members.isGone(section),
    hasLeft: (section) => {
      const member = backend.part.members.member(nodeOf(section))
      return member?.status === "left" && sectionOf(member) === section
    },
    cold: {
      read: (sworm, name) => replica().readCold(sworm, name),
      holder: (sworm, name) => replica().coldHolder(sworm, name),
      thaw: (sworm, name) => replica().thaw(sworm, name),
      names: (sworm, skipped) => replica().coldNames(sworm, skipped),
      namesOnly: (sworm) => replica().coldNamesOnly(sworm),
      size: () => replica().coldSize,
      cool: (section, sworm, name) => replica().cool(section, sworm, name)
    },
    coolAfterMs: yield* CoolAfterMs,
    coolFrom: yield* CoolFrom,
    nowMs: steadyMs(clock),
    wallMs: wallMs(clock),
    listener
  }, yield* Topic.make<RegistryChange>(4096))
})
