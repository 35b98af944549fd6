/**
 * An adopted object of this program that has a name and handles messages, such as an incoming socket or a running game.
 * Its handlers run one at a time, like those of a process. Sworm has not started it and could not start it again: it is
 * never moved, and it survives a handler that dies.
 */
import { Effect, Exit } from "effect"
import type { AdoptedHandlers, Hosted, HostedType, PlainCodec } from "../model/hosted/hostedSworm.ts"
import * as Placement from "../Placement.ts"
import { describe } from "../util/describe.ts"
import { warn, withLogSubject } from "../util/log.ts"
import { withScheduler } from "../util/pacing/scheduler.ts"
import { LocalProcess, type ProcessOwner } from "./localProcess.ts"
import type { Failed } from "./messages/envelope.ts"

/** Returns a codec that converts nothing. An adopted object has no args or state, even if its type declares them. */
const passThroughCodec = (codec: PlainCodec): PlainCodec => ({ ...codec, encode: Exit.succeed, decode: Exit.succeed })

const typeOf = ({ context, handlers, type }: AdoptedHandlers): HostedType => ({
  ...type,
  args: passThroughCodec(type.args),
  state: passThroughCodec(type.state),
  hasState: false,
  options: { ...type.options, idleTimeoutMs: undefined, snapshot: undefined },
  implementation: { init: () => Exit.void, handlers },
  context: withScheduler(context)
})

const hostedSwormOfType = (sworm: string, type: HostedType): Hosted => ({
  id: sworm,
  types: new Map([[type.name, type]]),
  placement: Placement.rendezvous,
  redistribution: "passive",
  maxChildren: Infinity,
  maxResident: Infinity
})

const noop = (): void => {}

/** The services that an adopted object needs from its node. The object has no restarts, timers, snapshots or moves. */
type NodeServices = Pick<
  ProcessOwner,
  "awaitLease" | "maxAnswerBytes" | "node" | "nowMs" | "onResponseRemembered" | "timings" | "wallMs" | "loadMonitor"
>

const ownerOf = (
  { awaitLease, maxAnswerBytes, node, nowMs, onResponseRemembered, timings, wallMs, loadMonitor }: NodeServices,
  mayHandle: () => boolean
): ProcessOwner => ({
  guard: () => mayHandle,
  awaitLease,
  loadMonitor,
  node,
  nowMs,
  wallMs,
  timings,
  maxAnswerBytes,
  onResponseRemembered,
  renew: () => undefined,
  crashed: noop,
  ended: noop,
  listTimers: noop,
  armTimers: noop,
  timerFailed: noop,
  warn: noop,
  onServingChanged: noop,
  moveAfterFailedStart: () => false,
  markUsed: noop
})

/**
 * The process that runs the handlers of an adopted object. It begins a message only while `mayHandle` holds. A handler
 * that dies is only logged.
 */
export class AdoptedProcess extends LocalProcess {
  constructor(
    owner: NodeServices,
    sworm: string,
    name: string,
    adoptedHandlers: AdoptedHandlers,
    mayHandle: () => boolean
  ) {
    const type = typeOf(adoptedHandlers)
    super(ownerOf(owner, mayHandle), hostedSwormOfType(sworm, type), type, name, {
      type: type.name,
      args: {},
      restart: "temporary"
    }, 0)
  }

  override crash(exit: Failed): void {
    const { name, sworm, type } = this
    Effect.runForkWith(type.context)(
      withLogSubject(this, warn(`A message to "${name}" of "${sworm}" died: ${describe(exit)}`, exit.cause))
    )
  }
}
