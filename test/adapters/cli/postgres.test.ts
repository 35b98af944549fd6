import { expect, it } from "@effect/vitest"
import { isAmbiguous, withoutPassword } from "../../../adapters/cli/postgres.ts"

it.each([
  ["postgres://ada:p%40ss@db/app", "p%40ss, p@ss and p@ss of ada", "…, … and … of ada"],
  ["postgres://ada:a:b@c@db/app", "a:b@c at db", "… at db"],
  ["postgres://db/app?password=one&sslpassword=two%&user=a@b", "one, two% and a@b", "…, … and a@b"],
  ["postgres://ada@db:5432/app", "ada at db:5432", "ada at db:5432"]
])("A message hides every password of %s", (address, text, shown) => expect(withoutPassword(text, address)).toBe(shown))

it.each([["ada:a/b@db", true], ["ada:a#b@db", true], ["ada:a?b@db", true], ["ada:a%2Fb@db/app?user=a@b", false]])(
  "An unescaped separator in a password makes an address ambiguous: %s",
  (rest, expected) => expect(isAmbiguous(`postgres://${rest}`)).toBe(expected)
)
