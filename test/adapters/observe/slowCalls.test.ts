import { expect, it } from "@effect/vitest"
import { formatMillis, slowCalls } from "../../../adapters/observe/slowCalls.ts"

const findingsFor = (...messages: ReadonlyArray<object>) =>
  slowCalls(
    [{
      node: "a",
      times: {
        messages: messages.map((fields) => ({
          sworm: "s",
          type: "T",
          message: "Get",
          calls: 5,
          mostly: "handler",
          parts: { handler: 1 },
          ...fields
        }))
      }
    }] as never
  )

it.each([[{ ms: 200 }, [false]], [{ ms: 199 }, [true]], [{ ms: 900, calls: 4 }, []]])(
  "A message is slow from five calls of 200 ms: %j",
  (message, areWell) => {
    expect(findingsFor(message).map(({ isWell }) => isWell)).toEqual(areWell)
  }
)

it("Only the five slowest messages are reported", () => {
  const findings = findingsFor(...[300, 400, 500, 600, 700, 800].map((ms) => ({ ms })))
  expect(findings.map(({ text }) => /take (\d+)/.exec(text)![1]).join()).toBe("800,700,600,500,400")
})

it.each([[0.0126, "0.013 ms"], [9.94, "9.9 ms"], [123.5, "124 ms"]])(
  "%s ms are shown as %s",
  (ms, text) => expect(formatMillis(ms)).toBe(text)
)
