// Today's code opens the dumps that consist of files alone, and finishes their work.
import { describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { variants } from "../support/variants.ts"
import { dumps } from "./catalog.ts"
import { releases } from "./releases.ts"
import { runNode } from "./runNode.ts"
import { restoreDump, SERVERS } from "./stores.ts"

describe.for(variants(releases, releases.at(-1)))(
  "[U1] [U2] the data that %s has stored opens whole, and its work is finished",
  (release) => {
    for (const dump of dumps.filter((dump) => dump.release === release && SERVERS[dump.store] === undefined)) {
      it.live(dump.path, () => Effect.flatMap(restoreDump(dump), (place) => runNode("new", dump, place)))
    }
  }
)
