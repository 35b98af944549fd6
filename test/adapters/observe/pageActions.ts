/** What a test does with the dashboard in a browser. */
import { Effect } from "effect"
import { Browser, type Page } from "../../support/browser.ts"

export const aBrowser = Effect.acquireRelease(
  Effect.promise(() => Browser.start()),
  (browser) => Effect.promise(() => browser.close())
)

export const until = (page: Page, expression: string) => Effect.promise(() => page.until(expression))
export const evaluate = <Value = string>(page: Page, expression: string) =>
  Effect.promise(() => page.evaluate<Value>(expression))
export const type = (page: Page, text: string) => Effect.promise(() => page.type(text))

/** Waits until an element has this text, with any white space between the words. */
export const shows = (page: Page, selector: string, text: string) =>
  until(
    page,
    `document.querySelector(${JSON.stringify(selector)})?.innerText.replace(/\\s+/g, " ")` +
      `.includes(${JSON.stringify(text)})`
  )
export const goTo = (page: Page, hash: string) => evaluate(page, `void (location.hash = ${JSON.stringify(hash)})`)

/** Clicks the link or button with this text, once it is there. */
export const click = (page: Page, text: string, within = "body") => {
  const found = `[...document.querySelectorAll(${JSON.stringify(`${within} :is(a, button)`)})]` +
    `.find((one) => one.innerText === ${JSON.stringify(text)} && !one.disabled)`
  return Effect.andThen(until(page, found), evaluate(page, `${found}.click()`))
}
/** Clicks a button in the question that is open. */
export const confirm = (page: Page, question: string, answer: string) =>
  Effect.andThen(shows(page, "dialog[open]", question), click(page, answer, "dialog[open]"))

export const textsOf = (page: Page, selector: string) =>
  evaluate<Array<string>>(page, `[...document.querySelectorAll("${selector}")].map((one) => one.innerText)`)

/** Repeats a wait that can exceed its usual limit, such as the wait for a condition to end. */
export const patiently = <A>(wait: Effect.Effect<A>) => Effect.retry(Effect.sandbox(wait), { times: 5 })
