/** The sequential model of one name. It knows nothing of nodes, copies or stores. */
import type { Content } from "./history.ts"

export interface Life {
  /** The life's id and its values, in the form of `textOf`. */
  readonly text: string
  /** The time at which its registration was requested. */
  readonly bornMs: number
  /** The time from which it may expire; `Infinity` without a lease. */
  readonly expiresMs: number
}

export type State = Life | "free"

/** `saw` is the text that the process has shown, if that is known. */
export type Action =
  | { readonly _tag: "Begin"; readonly life: Life }
  | { readonly _tag: "Append"; readonly id: number; readonly saw?: string | undefined }
  | { readonly _tag: "Present" | "Stop"; readonly saw?: string | undefined }
  /** `unregister` ends no life that was requested after it had returned, even if it has failed. */
  | { readonly _tag: "Unregister"; readonly returnedMs: number }
  | { readonly _tag: "Renew"; readonly untilMs: number }
  | { readonly _tag: "Reset" | "Absent" }

/** Formats a state so that the text of each earlier state of its life is a prefix: `7:8,12,`. */
export const textOf = ({ life, log }: Content): string => `${life}:${log.map((id) => `${id},`).join("")}`

const shows = ({ text }: Life, saw: string | undefined): boolean => saw === undefined || saw === text

/** Returns the state after an action, or `undefined` if the action can't happen in this state. */
export const step = (state: State, action: Action): State | undefined => {
  if (state === "free") {
    if (action._tag === "Begin") return action.life
    return ["Absent", "Unregister", "Reset", "Renew"].includes(action._tag) ? state : undefined
  }
  switch (action._tag) {
    case "Begin":
    case "Absent":
      return undefined
    case "Append": {
      const next = { ...state, text: `${state.text}${action.id},` }
      return shows(next, action.saw) ? next : undefined
    }
    case "Present":
      return shows(state, action.saw) ? state : undefined
    case "Stop":
      return shows(state, action.saw) ? "free" : undefined
    case "Unregister":
      return state.bornMs <= action.returnedMs ? "free" : undefined
    case "Renew":
      return { ...state, expiresMs: Math.max(state.expiresMs, action.untilMs) }
    case "Reset":
      return { ...state, text: state.text.replace(/:.*/, ":") }
  }
}
