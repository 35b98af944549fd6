// Editors make random edits through random faults. `YJS_SEEDS=100` runs more seeds.
import process from "node:process"
import { assert, it } from "vitest"
import * as Y from "yjs"
import { textOf } from "./programs.ts"
import { type Editor, Site } from "./site.ts"

const SEEDS = Number(process.env["YJS_SEEDS"] ?? 3)
const FAULTS = 10

/** `Site` seeds `Math.random`. */
const below = (limit: number): number => Math.floor(Math.random() * limit)
const pick = <A>(values: ReadonlyArray<A>): A => values[below(values.length)]!

const edit = ({ text }: Editor): void => {
  const [kind, at] = [below(100), below(text.length + 1)]
  if (kind < 2) text.insert(at, textOf(below(250_000)))
  else if (kind < 5) text.delete(at, below(text.length - at))
  else if (kind < 30) text.delete(at, Math.min(3, text.length - at))
  else text.insert(at, `<${below(1000)}é>`)
}

for (let seed = 1; seed <= SEEDS; seed++) {
  it(`Three editors end with all edits and the same text as a newly opened page, with seed ${seed}`, async () => {
    const site = await Site.start({ nodes: 2, seed })
    const { stores } = site.cluster.world
    /** This document receives each edit directly from its author. */
    const expected = new Y.Doc()
    const open = (user: string, copy?: Y.Doc): Editor => {
      const doc = site.newDoc()
      if (copy !== undefined) Y.applyUpdate(doc, Y.encodeStateAsUpdate(copy))
      doc.on("update", (update, _origin, _doc, { local }) => local && Y.applyUpdate(expected, update))
      return site.bind(user, { doc })
    }
    const editors = ["ada", "ben", "eve"].map((user) => open(user))
    const kill = (id: string) => (site.kill(id), site.addNode())
    const troubleStore = async (fault: Parameters<typeof stores.change>[0]): Promise<void> => {
      stores.change(fault, { store: "snapshots" })
      await site.pass(below(40_000))
      stores.heal()
    }
    const faults: ReadonlyArray<(editor: Editor) => unknown> = [
      () => site.deploy(),
      () => kill(site.host ?? pick([...site.wires.keys()])),
      () => kill(pick([...site.wires.keys()])),
      () => pick([...site.wires.values()]).silence(),
      () => troubleStore({ away: "refusing" }),
      () => troubleStore({ delay: { minMs: 10, maxMs: 1500 } }),
      ({ tab }) => {
        tab.setOnline(false)
        setTimeout(() => editors.some((editor) => editor.tab === tab) && tab.setOnline(true), pick([0, 5000, 60_000]))
      },
      ({ tab: { token } }) => {
        site.program.expiredTokens.add(token)
        setTimeout(() => site.program.expiredTokens.delete(token), below(50_000))
      },
      // A reload keeps a local copy only if the binding reports unsaved edits, so a false "saved" loses an edit.
      (editor) => {
        editor.tab.setOnline(false)
        const copy = editor.status().value.hasUnsavedEdits ? editor.doc : undefined
        editors[editors.indexOf(editor)] = open(editor.tab.token, copy)
      }
    ]
    const typing = setInterval(() => edit(pick(editors)), 150)
    for (let fault = 0; fault < FAULTS; fault++) {
      await site.pass(below(12_000))
      await pick(faults)(pick(editors))
    }
    clearInterval(typing)
    await site.synchronized(...editors, { doc: expected })
    await site.deploy()
    for (const { text } of [...editors, await site.open("new")]) {
      assert.isTrue(text.toString() === expected.getText().toString())
    }
  }, 120_000)
}
