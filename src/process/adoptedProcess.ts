/**
 * An adopted object of this program that has a name and handles messages, such as an incoming socket or a running game. Its
 * handlers run one at a time, like those of a process. Sworm has not started it and could not start it again: it is never
 * moved, and it survives a handler that dies.
 */
import { Effect, Exit } from "effect"
import type { AdoptedHandlers, Hosted, HostedType, PlainCodec } from "../model/hosted/hosted.ts"
import * as Placement from "../Placement.ts"
import { describe } from "../util/describe.ts"
import { about, warn } from "../util/log.ts"
import { withScheduler } from "../util/scheduler.ts"
import type { Failed } from "./envelope.ts"
import { LocalProcess, type ProcessOwner } from "./localProcess.ts"

/** Replaces the codecs of args and state, which an adopted object doesn't have even if its type declares them. */
const unused = (codec: PlainCodec): PlainCodec => ({ ...codec, encode: Exit.succeed, decode: Exit.succeed })

const typeOf = ({ context, handlers, type }: AdoptedHandlers): HostedType => ({
  ...type,
  args: unused(type.args),
  state: unused(type.state),
  hasState: false,
  options: { ...type.options, idleTimeoutMs: undefined, snapshot: undefined },
  implementation: { init: () => Exit.void, handlers },
  context: withScheduler(context)
})

const hostedOf = (sworm: string, type: HostedType): Hosted => ({
  id: sworm,
  types: new Map([[type.name, type]]),
  placement: Placement.rendezvous,
  redistribution: "passive",
  maxChildren: Infinity,
  maxResident: Infinity
})

const nothing = (): void => {}

/** The services that an adopted object needs: it has no restarts, timers, snapshots or moves. */
type Owner = Pick<ProcessOwner, "maxAnswerBytes" | "node" | "nowMs" | "remembers" | "timings" | "wallMs" | "workload">

const ownerOf = ({ maxAnswerBytes, node, nowMs, remembers, timings, wallMs, workload }: Owner): ProcessOwner => ({
  workload,
  node,
  nowMs,
  wallMs,
  timings,
  maxAnswerBytes,
  remembers,
  renew: () => undefined,
  crashed: nothing,
  ended: nothing,
  listTimers: nothing,
  armTimers: nothing,
  timerFailed: nothing,
  warn: nothing,
  serves: nothing,
  moveOn: () => false,
  used: nothing
})

export class AdoptedProcess extends LocalProcess {
  constructor(
    owner: Owner,
    sworm: string,
    name: string,
    answering: AdoptedHandlers
  ) {
    const type = typeOf(answering)
    super(ownerOf(owner), hostedOf(sworm, type), type, name, { type: type.name, args: {}, restart: "temporary" }, 0)
  }

  override crash(exit: Failed): void {
    const { name, sworm, type } = this
    Effect.runForkWith(type.context)(
      about(this, warn(`A message to "${name}" of "${sworm}" died: ${describe(exit)}`, exit.cause))
    )
  }
}
