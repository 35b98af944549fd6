/**
 * The texts of the supervisor events that need an operator's attention, for the log and for the history of a process.
 */
import type { SupervisorEvent } from "../Supervisor.ts"
import type { ProcessRef } from "../SwormError.ts"

export interface LogLine {
  /** The key for rate limiting: at most one line of each kind is logged every few seconds. */
  readonly kind: string
  readonly text: string
}

/** Returns the log line of an event, if the event has one. `store` is the name of the backend's external store. */
export const lineOf = (event: SupervisorEvent, store = ""): LogLine | undefined => {
  const lineAbout = ({ name, sworm }: ProcessRef, text: string, prefix = ""): LogLine => ({
    kind: `${event._tag} ${sworm}`,
    text: `${prefix}"${name}" of "${sworm}" ${text}`
  })
  switch (event._tag) {
    case "GivenUp": {
      const { detail, pauseMs, ref } = event
      const text = pauseMs === undefined
        ? `crashed too often, and was given up: ${detail}. Its name is free; reset starts it again`
        : `crashed too often, and pauses for ${pauseMs / 1000} s: ${detail}. It keeps its name, state and timers`
      return lineAbout(ref, text)
    }
    case "SendsDropped":
      return lineAbout(event.ref, `are dropped: ${event.detail}`, "Sends of ")
    case "TimerFailed":
      return lineAbout(event.ref, event.detail, `Timer "${event.timer}" of `)
    case "TimerDropped":
      return lineAbout(event.ref, `is dropped: ${event.detail}`, `Timer "${event.timer}" of `)
    case "Crashed":
      // The text omits the detail, because the cause is logged together with the line.
      return lineAbout(event.ref, "crashed")
    case "StateDropped":
      return lineAbout(event.ref, `has dropped a state: ${event.detail}`)
    case "StateUnreachable":
      return lineAbout(event.ref, `can't reach its state: ${event.detail}`)
    case "StateLost":
      return lineAbout(event.ref, `has lost its state: ${event.detail}`)
    case "Stopped": {
      if (event.detail === undefined) return undefined
      const lostNameText = "was adopted here, and has lost its name while others could not reach this node"
      return lineAbout(event.ref, `${lostNameText}: ${event.detail}. Close its scope, and adopt it under another name`)
    }
    case "StartFailed":
      return { kind: `${event._tag} ${event.sworm}`, text: `${event.detail}. Trying again` }
    case "LeaseLost": {
      const text = `This node has lost its lease in ${store}: its processes stop until the node has a new lease`
      return { kind: event._tag, text }
    }
    default:
      return undefined
  }
}

/**
 * Returns the line that an event adds to the history of its process. `History` records starts, moves and deletions
 * separately.
 */
export const historyLineOf = (event: SupervisorEvent): string | undefined => {
  switch (event._tag) {
    case "Crashed":
      return `crashed: ${event.detail}`
    case "Followed":
      return "a process that it is linked to failed"
    case "GivenUp":
      return event.pauseMs === undefined ? undefined : `crashed too often; paused for ${event.pauseMs / 1000} s`
    case "SendReturned":
      return `send ${event.tag} to "${event.to.name}" came back: ${event.detail}`
    case "SendsDropped":
      return `dropped its sends: ${event.detail}`
    case "TimerFailed":
      return `timer ${event.timer} ${event.detail}`
    case "TimerDropped":
      return `timer ${event.timer} was dropped: ${event.detail}`
    case "StateUnreachable":
      return `could not reach its state: ${event.detail}`
    case "AliasLost":
      return `lost its alias "${event.alias}" to another process`
    case "StateLost":
      return `lost its state: ${event.detail}`
    case "StateDropped":
      return `dropped a state: ${event.detail}`
    default:
      return undefined
  }
}
