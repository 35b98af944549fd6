/** A split in which one side has ended the life of a cart. */
import { assert } from "@effect/vitest"
import { openCarts } from "./carts.ts"

/** The holder is cut off with an idle copy, and the others have ended its life. */
export const withEndedCopy = async () => {
  const carts = await openCarts({ backend: "gossip" })
  await carts.register("a", "first")
  await carts.add("a", 1)
  const [holder, other] = carts.sides()
  carts.split(holder)
  carts.loseStore(holder)
  await carts.add(other, 2)
  assert.strictEqual(await carts.unregister(other), "ok")
  return { carts, holder, other }
}
