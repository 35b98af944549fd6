// Everything that the package exports has a comment, which editors and the API reference show.
import { describe, expect, it } from "vitest"
import { packageExports } from "../../scripts/exports.ts"

describe("the exports of the package", () => {
  const all = packageExports()

  it("are found in namespaces, and behind the exports of other files", () => {
    expect(all.length).toBeGreaterThan(500)
    const names = ["Process.make", "Sworm.singleton", "Simulation.World", "LeaseState", "layerSqlite"]
    expect(all.map(({ name }) => name)).toEqual(expect.arrayContaining(names))
  })

  it("each have a comment", () => {
    expect(all.filter(({ comment }) => comment === "").map(({ name, where }) => `${where}: ${name}`)).toEqual([])
  })
})
