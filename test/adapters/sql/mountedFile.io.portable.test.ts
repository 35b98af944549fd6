// A SQLite file that is mounted without its folder, as with `docker run -v ./app.db:/data/app.db`.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { mkdirSync, readdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import * as Sql from "@sworm/sworm/sql"
import { openLayer, temporary } from "./suite.ts"

const mount = (source: string, target: string) =>
  Effect.acquireRelease(
    Effect.sync(() => spawnSync("mount", ["--bind", source, target]).status === 0),
    (isMounted) => Effect.sync(() => isMounted && spawnSync("umount", [target]))
  )

it.live("A SQLite file that is a mount point is refused, and a mounted folder is not", (context) =>
  Effect.gen(function* () {
    const folder = yield* temporary
    const [host, container] = [join(folder, "host"), join(folder, "container")]
    for (const place of [host, container]) {
      mkdirSync(place)
      writeFileSync(join(place, "app.db"), "")
    }
    const open = Effect.scoped(openLayer(Sql.layerSqlite({ file: join(container, "app.db") })))
    yield* Effect.scoped(Effect.gen(function* () {
      if (!(yield* mount(join(host, "app.db"), join(container, "app.db")))) return context.skip("this user can't mount")
      expect(String(yield* Effect.flip(open))).toContain("Mount the folder instead")
    }))
    yield* Effect.andThen(mount(host, container), open)
    expect(readdirSync(host)).toEqual(["app.db"])
  }))
