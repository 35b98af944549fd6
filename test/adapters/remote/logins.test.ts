import { expect, it, vi } from "@effect/vitest"
import { ClientLogins } from "../../../adapters/remote/logins.ts"

it.each([
  { pauseMs: 999, hasCookies: true, remaining: 0, renewals: 0 },
  { pauseMs: 1000, hasCookies: true, remaining: 0, renewals: 1 },
  { pauseMs: 1000, hasCookies: false, remaining: 0, renewals: 0 },
  { pauseMs: 1000, hasCookies: true, remaining: 1, renewals: 0 }
])(
  "A page renews its socket once after a second without subscriptions: %j",
  ({ hasCookies, pauseMs, remaining, renewals }) => {
    let nowMs = 0
    const retire = vi.fn(() => true)
    const logins = new ClientLogins({ retire } as never, () => nowMs, hasCookies)
    logins.add(() => {})()
    if (remaining > 0) logins.add(() => {})
    logins.add(() => {})()
    nowMs = pauseMs
    logins.renewAfterPause()
    logins.add(() => {})
    expect(retire).toHaveBeenCalledTimes(renewals)
  }
)

it("A change of the login clears all stores before it restarts any", () => {
  const steps: Array<string> = []
  const step = (name: string) => (): void => void steps.push(name)
  const logins = new ClientLogins({ retire: step("retire"), abandon: step("abandon") } as never, () => 0, false)
  for (const name of ["a", "b"]) logins.stores.add(() => (steps.push(`clear ${name}`), step(`restart ${name}`)))
  logins.add(step("reopen"))
  logins.change()
  expect([logins.id, steps.join(", ")]).toEqual([1, "clear a, clear b, retire, abandon, reopen, restart a, restart b"])
})
