// Nightly only.
// Starts each example as its header says, on the runtime of this test.
import { describe, it } from "@effect/vitest"
import { join } from "node:path"
import { assert } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { type Outcome, root, run } from "../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"

/** The lines that a story must print, whatever else it does in between; the last ends it. */
const stories: Readonly<Record<string, ReadonlyArray<string>>> = {
  workers: [
    "published to 3, 2 answered: worker-3 is muted",
    "the call failed with Crashed; members of foo: 3",
    "A network partition cuts node b off. All workers then run on a and also on b:",
    "0 workers are left. The end."
  ],
  "my-processes": [
    "  Notebook: 6 on a, 0 on b, 0 on gateway",
    "  Scratchpad: 6 on a, 0 on b, 0 on gateway",
    "Notebooks, with handoff: 6 of 6 have their line.",
    "Scratchpads, without: 2 of 6, those that stayed on a."
  ],
  "dynamic-supervisor": [
    "members of foo: worker-1, worker-2, worker-3",
    "its caller was told Crashed; restarted under the same name",
    "members of foo: worker-1, worker-2, worker-3",
    "worker-1 on a, worker-2 on a, worker-3 on a",
    "members of foo: worker-1, worker-2, worker-3"
  ],
  fenced: [
    "  the copy: 100 cents, done, there are 200",
    "  old copy: 10 cents, done, there are 210",
    "  new copy: 200 cents, done, there are 410",
    "  old copy: 3000 cents, refused: a later copy has written",
    "  new copy: 200 cents, done, there are 610",
    "  old copy: 3000 cents, refused: a later copy has written",
    "  the copy: 3000 cents, done, there are 3610",
    "6 deposits were acknowledged, 3610 cents; stored are 3610."
  ],
  billing: [
    "Metered: ada@example.com has used 50 units, and paid 0 cents. bo@example.com has used 50 units, and paid 0 cents.",
    "After Bo's erasure: ada@example.com has used 50 units, and paid 150 cents."
  ],
  chat: [
    "The first of 200 messages, edited: It doesn't print.",
    "The bot: Have you restarted it?",
    "The report: acme/17/printer, with Ada, has 202 messages.",
    "After the erasure: 0 conversations."
  ],
  fleet: [
    "Oslo has 10 of 10 devices online. Low battery: south/device-0, south/device-25.",
    "The last six hours of south/device-0: 4.5 4 3.7 3.7 3.7 3.7 3.8",
    "The reply to a command: south/device-0 did blink.",
    "Firmware 2 has reached 50 devices.",
    "Without south/device-0, Oslo has 9 devices.",
    "Each of them may now send 666 readings an hour.",
    "The totals of all sites equal what the devices have counted."
  ],
  workflow: [
    ...Array.from({ length: 3 }, () => "kill -9, and a new start"),
    "The orders have ended: shipped, shipped, no courier."
  ],
  "two-backends": [
    "In the lobby, on gossip: ada, ben",
    "In ada's purse, on etcd: 300 cents",
    "More than that: TooLittle",
    "Etcd says where it is (linearizable), on the same node.",
    "Gossip has nobody to ask: Unavailable."
  ]
}

const start = (example: string, args: ReadonlyArray<string> = []): Promise<Outcome> => {
  const runtime = findRuntime(currentRuntimeName)!
  return run(runtime.command, runtime.argsFor(join(root, "examples", example, "main.ts"), args), {
    capture: true,
    timeout: 90_000,
    env: { ETCD_ENDPOINTS: "" }
  })
}

const assertPrints = ({ code, output, stdout = "" }: Outcome, expected: ReadonlyArray<string>): void => {
  assert.strictEqual(code, 0, output)
  assert.notInclude(output, "not handed over")
  assert.notInclude(output, "has waited for real I/O")
  // The nodes of a cluster log their departure after the story has ended. The last node stops its processes.
  const lines = stdout.trimEnd().split("\n").filter((line) => !/ INFO .* has left the cluster/.test(line))
  assert.deepStrictEqual(lines.filter((line) => expected.includes(line)), [...expected], output)
  assert.strictEqual(lines.at(-1), expected.at(-1), output)
}

describe(`the commands of the examples, on ${currentRuntimeName}`, () => {
  for (const [example, expected] of Object.entries(stories)) {
    it(`print the expected lines: examples/${example}/main.ts`, async () =>
      assertPrints(await start(example), expected))
  }
})

/** The news that each worker has after the partition. On a strict backend, only node a has run workers during it. */
const newsOn = { gossip: ["a", "b"], etcd: ["a"], postgres: ["a"] }

describe.each(["workers", "my-processes", "dynamic-supervisor"])(
  `the ported example %s, on ${currentRuntimeName}`,
  (example) => {
    it.each(["memory", ...TestCluster.backends] as const)("runs with the argument %s", async (word) => {
      const outcome = await start(example, [word])
      const sides = newsOn[word === "memory" ? "gossip" : word]
      assertPrints(
        outcome,
        stories[example]!.map((line) => line.replace("a and also on b", sides.join(" and also on ")))
      )
      if (example !== "workers") return
      const statuses = outcome.output.split("\n").filter((line) => line.includes("has said:")).slice(-3)
      const sidesIn = (status: string) => ["a", "b"].filter((side) => status.includes(`news from ${side}`))
      assert.deepStrictEqual(statuses.map(sidesIn), [sides, sides, sides], outcome.output)
      assert.include(outcome.output, "  [c] worker-1 stops here: Moved")
    })

    it("names the backends if it is given an unknown one", async () => {
      const { code, output } = await start(example, ["redis"])
      assert.strictEqual(code, 2)
      assert.include(output, 'There is no backend "redis". Pass gossip, etcd or postgres.')
    })
  }
)
