/** Checks periodically that the clients of a hub still have access to their room. */
import { Effect } from "effect"
import { RpcClient } from "effect/rpc"
import { SwormError } from "../../mod.ts"
import { inContext } from "../../src/util/effect/asyncContext.ts"
import { resumeError, type RoomClient } from "./hubCommon.ts"
import type { HubMember } from "./hubMember.ts"
import type { RoomSettings } from "./options.ts"

const CONCURRENT_RECHECKS = 64

/**
 * Whether an error from the periodic check of a client's rights is unrelated to that client, for example a timeout.
 * `Crashed` is such an error only if a paused room has rejected the check, because a middleware that dies has not
 * admitted the client.
 */
const isUnrelatedToClient = (error: unknown): boolean =>
  error instanceof SwormError.CallError && (error.code !== "Crashed" || !error.mayHaveRun)

/**
 * Runs `allow` and the middleware of `join` again for all clients, and ends the streams of the clients that are
 * rejected. No stream is ended merely because the room is unreachable.
 */
export const recheckMembers = (
  name: string,
  room: RoomClient,
  settings: RoomSettings,
  members: ReadonlyArray<HubMember>
): Effect.Effect<void> => {
  const checkOwner = (member: HubMember): Effect.Effect<void> =>
    Effect.match(RpcClient.withHeaders(room["~Owner"](), member.stream.headers), {
      onSuccess: (owner) => void (owner === member.owner || member.end(resumeError(name, "the user has changed"))),
      onFailure: (error) => void (isUnrelatedToClient(error) || member.end(Effect.fail(error)))
    })
  const check = (member: HubMember): Effect.Effect<void> =>
    settings.owner === undefined ? member.stream.recheck() : Effect.andThen(member.stream.recheck(), checkOwner(member))
  return Effect.forEach(members, (member) => inContext(member.enterRequest, Effect.suspend(() => check(member))), {
    concurrency: CONCURRENT_RECHECKS,
    discard: true
  })
}
