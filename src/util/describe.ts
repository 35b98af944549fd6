/** Describes failures for people. */
import type { Exit } from "effect"
import { textOf } from "../protocol/wire/failureText.ts"

/** The text of a failure, for errors that people read. */
export const describe = (exit: Exit.Exit<unknown, unknown>): string => {
  if (exit._tag === "Success") return ""
  // A failure may have interrupted other fibers, and those interruptions are not its reason.
  const reason = exit.cause.reasons.find(({ _tag }) => _tag !== "Interrupt")
  if (reason === undefined || reason._tag === "Interrupt") return "interrupted"
  return textOf(reason._tag === "Fail" ? reason.error : reason.defect)
}
