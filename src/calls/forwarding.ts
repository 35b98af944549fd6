/**
 * Forwards local calls whose process moves away before it has answered: each becomes a numbered call to the new holder,
 * and follows the process from there (PROTOCOL H21).
 */
import { Exit } from "effect"
import { nodeOf } from "../protocol/rules/ids.ts"
import { CALL, type Forwarded, type Reply } from "../protocol/wire/callFrames.ts"
import { laterFields } from "./headers.ts"
import type { Message } from "../hosted/hosted.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { callError, type Envelope, NO_CHAIN } from "../process/envelope.ts"
import { isOpen } from "../process/status.ts"
import type { RoutingParts } from "./parts.ts"
import type { PendingCalls } from "./pendingCalls.ts"
import type { InboundStreams } from "./streams.ts"

export interface ForwardingParts extends RoutingParts {
  readonly pending: PendingCalls
  readonly streams: InboundStreams
  /** Delivers the call if its process has come back here. */
  readonly here: () => { readonly deliver: (process: LocalProcess, forwarded: Forwarded) => void }
  readonly send: (to: string, frame: ReadonlyArray<unknown>) => boolean
  readonly readAnswer: (
    seq: number,
    name: string,
    message: Message,
    answer: Reply & { readonly _tag: "Answer" }
  ) => Exit.Exit<unknown, unknown>
}

export class Forwarding {
  readonly #parts: ForwardingParts

  constructor(parts: ForwardingParts) {
    this.#parts = parts
  }

  /** Turns a waiting call into one to the node that takes its process over. */
  forward(seq: number, process: LocalProcess, envelope: Envelope, timeoutMs: number): Forwarded {
    const { headers, message, payload } = envelope
    const { node, nowMs, pending, readAnswer, streams } = this.#parts
    const { name, sworm } = process
    if (message.isStream) streams.open(seq, name, message)
    const encoded = message.payload.encode(payload)
    const forwarded: Forwarded = {
      caller: node.section,
      seq,
      type: message.type,
      tag: message.tag,
      payload: encoded._tag === "Success" ? encoded.value : undefined,
      deadlineMs: nowMs() + timeoutMs,
      headers
    }
    const end = (exit: Exit.Exit<unknown, unknown>): void => {
      pending.delete(seq)
      if (message.isStream && exit._tag === "Failure") streams.close(seq, () => {})
      envelope.answer(exit)
    }
    const lost = (): void => end(callError(process, "OutcomeUnknown", "the node that it moved to was lost"))
    pending.set(seq, {
      name,
      node: "",
      resume: (reply) => {
        if (reply._tag === "Answer") end(readAnswer(seq, name, message, reply))
        else if (reply._tag === "Lost") lost()
      },
      resend: this.#follow(sworm, name, forwarded, lost)
    })
    return forwarded
  }

  /**
   * Repeats the call until there is a response: the process may move on, or its node may leave, before it has the
   * message.
   */
  #follow(sworm: string, name: string, forwarded: Forwarded, lost: () => void): () => void {
    const { directory, here, node, nowMs, pending, processes, send } = this.#parts
    const { deadlineMs, headers, payload, seq, tag, type } = forwarded
    let continuity = directory.find(sworm, name)?.continuity
    return () => {
      const at = directory.find(sworm, name)
      const remaining = Math.ceil(deadlineMs - nowMs())
      if (at === undefined || remaining <= 0) return
      continuity ??= at.continuity
      // executed perhaps by a process that is gone, together with its responses
      if (at.continuity !== continuity) return lost()
      if (at.section !== node.section) {
        const frame = [
          CALL,
          seq,
          pending.floor(),
          sworm,
          name,
          type,
          tag,
          payload,
          remaining,
          NO_CHAIN,
          continuity,
          ...laterFields(undefined, headers)
        ]
        return void send(nodeOf(at.section), frame)
      }
      const process = processes.answering(sworm, name)
      if (process !== undefined && isOpen(process)) here().deliver(process, forwarded)
    }
  }
}
