// Nightly only.
// Lists of a sworm whose new names go straight to cold storage, as on a node that has millions.
import { assert, it } from "@effect/vitest"
import { Stream } from "effect"
import { SLICE_SIZE } from "../../../../src/util/pacing/timeSlicing.ts"
import { Stage, Thing, type ThingsClient, thingsOf, TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const registerAll = (names: ReadonlyArray<string>) => (things: ThingsClient) =>
  things.registerAll(Thing, names.map((name) => ({ name, args: { start: 0 } })))

const listed = (things: ThingsClient) => Stream.runCollect(Stream.map(things.list(), ({ name }) => name))

it(
  "listing processes includes the names that any node has registered into cold storage since the previous listing",
  async () => {
    const cluster = new EngineCluster(thingsOf(new Stage()), { coolFrom: 0 })
    await cluster.form("a", "b")
    const names: Array<string> = []
    for (const more of [Array.from({ length: SLICE_SIZE + 1 }, (_, at) => `${at}@a`), ["new@a", "new@b"]]) {
      names.push(...more)
      await cluster.get("a", registerAll(more))
      await cluster.pass(1000)
      for (const id of ["a", "b"]) assert.deepStrictEqual(await cluster.get(id, listed), names.toSorted())
    }
  },
  TIMEOUT_MS
)
