/** The check of `sworm doctor` that says whether stored sends allow going back to an earlier release. */
import type { MarkedNames } from "../../src/inspection/markedNames.ts"
import type { Finding } from "./finding.ts"
import { quoted } from "./obstacles.ts"

const notice = (text: string, advice: string): Finding => ({
  of: "rollback",
  isWell: true,
  isNotice: true,
  text,
  advice
})

/** No finding without durable names, since only those can have stored sends. */
export const goingBack = (sworms: ReadonlyArray<MarkedNames>): ReadonlyArray<Finding> => {
  if (sworms.length === 0) return []
  const marked = sworms.find(({ count }) => count > 0)
  if (marked !== undefined) {
    const others = sworms.reduce((sum, { count }) => sum + count, -1)
    const names = `"${marked.example}" of "${marked.sworm}" ${
      others === 0 ? "has" : `and at least ${others} more have`
    }`
    return [notice(
      `Going back to a release without stored sends is not safe now: ${names} sends or senders on record`,
      "before you go back, run a program that sends nothing, until this line changes. Such a release runs none of these"
    )]
  }
  const doubted = sworms.find(({ doubt }) => doubt !== undefined)
  if (doubted !== undefined) {
    return [notice(
      `Going back to a release without stored sends may not be safe: "${doubted.sworm}" can't be checked: ${doubted.doubt}`,
      "before you go back, remove that cause and ask again"
    )]
  }
  const text = "Going back to a release without stored sends is safe now: no process of " +
    `${quoted(sworms.map(({ sworm }) => sworm))} has sends or senders on record`
  return [{ of: "rollback", isWell: true, text }]
}
