import { Effect } from "effect"
import { SwormError } from "@sworm/sworm"
import type { Durables, Plant } from "./plant.ts"

export type Request = (n: number) => Effect.Effect<unknown, unknown, Durables>

const isRefusal = (error: unknown): boolean =>
  (error instanceof SwormError.CallError && error.code === "Overloaded" || error instanceof SwormError.Unavailable) &&
  error.message.includes("the store is overloaded")

/** Offers requests at a fixed rate. The counts go on rising until all have ended. */
export const offer = async (plant: Plant, perSecond: number, seconds: number, request: Request) => {
  const seen = { answered: 0, refused: 0, failed: 0 }
  for (let n = 0; n < perSecond * seconds; n++) {
    const counted = Effect.match(request(n), {
      onSuccess: () => seen.answered++,
      onFailure: (error) => seen[isRefusal(error) ? "refused" : "failed"]++
    })
    plant.world.run(plant.ids[n % plant.ids.length]!, counted)
    await plant.pass(1000 / perSecond)
  }
  return seen
}
