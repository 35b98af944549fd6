// Nightly only.
// Random workflows do what the model says, and end in spite of kills and deploys.
import { assert, it } from "@effect/vitest"
import process from "node:process"
import { simulate } from "./simulate.ts"

/** `SWORM_WORKFLOW_SEEDS=1-2000` runs others. */
const [FIRST = 1, LAST = 10] = process.env["SWORM_WORKFLOW_SEEDS"]?.split("-").map(Number) ?? []

/**
 * 152: a replay has begun the loser of a race again. 14, 205: a race has failed with one branch, while another waited. 715: an
 * execution that had slept has begun an activity after its interrupt. 1023, 1605: an interrupt passes a child that has ended.
 */
const FOUND = [14, 152, 205, 715, 1023, 1605]

const seeds = [...new Set([...Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at), ...FOUND])]

it.each(seeds.flatMap((seed) => [[seed, "replayed"], [seed, "parked"]] as const))(
  "a generated workflow has the expected result: seed %i, %s",
  async (seed, passes) => {
    const found = await simulate(seed, passes === "parked")
    assert(found.length === 0, found.join("\n"))
  }
)
