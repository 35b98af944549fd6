/** Tests what becomes of the unknown fields of array elements when an earlier program changes a state. */
import { Effect, HashMap, HashSet, Option, Schema, SchemaTransformation } from "effect"
import { describe, expect, it } from "vitest"
import { Versions } from "@sworm/sworm"
import { versionedCodec } from "../../../src/model/schemas/versionedCodec.ts"
import {
  decodeImage,
  encodeState,
  formAfterWriting,
  whyWriteLosesFields
} from "../../../src/process/image/stateForm.ts"

type Change = (state: never) => unknown
type VersionList = Parameters<typeof versionedCodec>[1]

/** Applies each change in a turn of its own. Returns the last stored data, or why a write was refused. */
const write = (schema: Schema.Top, data: unknown, changes: ReadonlyArray<Change>, versions?: VersionList): unknown => {
  const type = { state: versionedCodec(schema, versions) }
  let image = Effect.runSync(decodeImage(type, data))
  for (const change of changes) {
    const state = change(image.state as never)
    data = Effect.runSync(encodeState(type, { ...image, state }))
    const form = formAfterWriting(type, image.form, data)
    const refusal = whyWriteLosesFields(image.form, form)
    if (refusal !== undefined) return refusal
    image = { state, form }
  }
  return data
}

const fields = { sku: Schema.String, count: Schema.Int }
const Item = Schema.Struct(fields)
class ItemClass extends Schema.Class<ItemClass>("ItemClass")(fields) {}
const Transformed = Item.pipe(Schema.decodeTo(
  Schema.Struct({ label: Schema.String, count: Schema.Int }),
  SchemaTransformation.transform({
    decode: ({ count, sku }) => ({ label: sku, count }),
    encode: ({ count, label }) => ({ sku: label, count })
  })
))
type Item = typeof Item.Type
type Items = ReadonlyArray<Item>

const pen = { sku: "pen", count: 1, note: "a gift" }
const ink = { sku: "ink", count: 2, note: "blue" }
const cap = { sku: "cap", count: 3 }
const same = (state: unknown): unknown => state
const REFUSED = expect.stringContaining(`would erase the field "note"`)

describe("the unknown fields of an array's elements", () => {
  it.each<[string, Change, unknown]>([
    ["follow elements that are appended to", (items: Items) => [...items, cap], [pen, ink, cap]],
    ["follow elements that are reordered", (items: Items) => items.toReversed(), [ink, pen]],
    ["follow the elements that a filter keeps", (items: Items) => items.slice(1), [ink]],
    ["follow a spread", ([first]: Items) => [{ ...first, count: 7 }, first], [{ ...pen, count: 7 }, pen]],
    ["don't pass to an element that replaces theirs", (items: Items) => items.with(0, cap), [cap, ink]],
    ["end with a cleared array", () => [], []],
    ["survive structuredClone", (items: Items) => structuredClone(items).toReversed(), [ink, pen]],
    ["survive make", (items: Items) => Schema.Array(Item).make([...items.slice(1), cap]), [ink, cap]],
    [
      "aren't erased by a changed clone",
      ([first, second]: Items) => [second, { ...structuredClone(first), count: 7 }],
      REFUSED
    ],
    [
      "aren't erased by make after a spread",
      (items: Items) => Schema.Array(Item).make(items.map((item) => ({ ...item, count: 7 }))),
      REFUSED
    ]
  ])("%s", (_, change, expected) => expect(write(Schema.Array(Item), [pen, ink], [same, change])).toEqual(expected))

  it("don't return when an equal element is added in a later turn", () =>
    expect(write(Schema.Array(Item), [pen], [() => [], () => [{ sku: "pen", count: 1 }]])).toEqual([{
      sku: "pen",
      count: 1
    }]))

  it("follow an element out of its array and back", () => {
    const Desk = Schema.Struct({ waiting: Schema.Array(Item), current: Schema.NullOr(Item) })
    const take = ({ waiting }: typeof Desk.Type) => ({ waiting: [], current: waiting[0] })
    const putBack = ({ current }: typeof Desk.Type) => ({ waiting: [current], current: null })
    const data = { waiting: [pen], current: null, owner: "ada" }
    expect(write(Desk, data, [take])).toEqual({ waiting: [], current: pen, owner: "ada" })
    expect(write(Desk, data, [take, putBack])).toEqual(data)
  })

  interface Tree {
    readonly item: Item
    readonly children: ReadonlyArray<Tree>
  }
  const Tree: Schema.Codec<Tree> = Schema.Struct({ item: Item, children: Schema.Array(Schema.suspend(() => Tree)) })
  const Event = Schema.Union([Schema.TaggedStruct("Added", fields), Schema.TaggedStruct("Cleared", {})])

  it.each<[string, Schema.Top, unknown]>([
    ["a class", Schema.Array(ItemClass), [pen]],
    ["a tuple", Schema.Tuple([Schema.Int, Item]), [1, pen]],
    ["a map", Schema.ReadonlyMap(Schema.String, Item), [["a", pen]]],
    ["a hash map", Schema.HashMap(Schema.String, Item), [["a", pen]]],
    ["an option", Schema.Array(Schema.Option(Item)), [{ _tag: "Some", value: pen }]],
    ["a record in an array", Schema.Array(Schema.Record(Schema.String, Item)), [{ a: pen }]],
    ["an array in a record", Schema.Record(Schema.String, Schema.Array(Item)), { a: [pen] }],
    ["a union", Schema.Array(Event), [{ _tag: "Added", ...pen }, { _tag: "Cleared", count: 1 }]],
    ["a recursive struct", Tree, { item: pen, children: [{ item: ink, children: [], isOpen: true }] }],
    ["a struct with renamed keys", Schema.Array(Item.pipe(Schema.encodeKeys({ sku: "id" }))), [{
      id: "a",
      count: 1,
      note: "b"
    }]],
    ["a struct with any value", Schema.Array(Schema.Struct({ any: Schema.Any })), [{ any: { a: [1] }, note: "b" }]],
    ["a field named __proto__", Schema.Array(Item), JSON.parse(`[{"sku":"a","count":1,"__proto__":{"b":1}}]`)]
  ])(
    "survive in %s",
    (_, schema, data) => expect(JSON.stringify(write(schema, data, [same, same]))).toBe(JSON.stringify(data))
  )

  it("follow a spread in a hash map", () => {
    const change = (items: HashMap.HashMap<string, Item>) =>
      HashMap.modifyAt(items, "a", Option.map((item) => ({ ...item, count: 7 })))
    expect(write(Schema.HashMap(Schema.String, Item), [["a", pen]], [change])).toEqual([["a", { ...pen, count: 7 }]])
  })

  it.each<[string, Change, unknown]>([
    ["lets an instance be added", (items: Items) => [...items, new ItemClass(cap)], [pen, cap, cap]],
    ["lets an instance be replaced", (items: Items) => [...items, new ItemClass({ sku: "nib", count: 9 })].slice(-2), [
      cap,
      { sku: "nib", count: 9 }
    ]],
    ["lets an instance be removed", (items: Items) => items.slice(1), [cap]],
    ["lets an instance without them change", (items: Items) => items.with(1, new ItemClass({ ...cap, count: 7 })), [
      pen,
      { ...cap, count: 7 }
    ]],
    [
      "refuses a copy by its constructor",
      (items: Items) => items.with(0, new ItemClass({ ...items[0]!, count: 7 })),
      REFUSED
    ]
  ])(
    "of a class: %s",
    (_, change, expected) => expect(write(Schema.Array(ItemClass), [pen, cap], [change])).toEqual(expected)
  )

  it("survive a schema's own transformation, unless the element changes", () => {
    const Cart = Schema.Array(Transformed)
    expect(write(Cart, [pen], [same, (items: Items) => [{ label: "cap", count: 3 }, ...items]])).toEqual([cap, pen])
    expect(write(Cart, [pen], [() => [{ label: "pen", count: 7 }]])).toEqual(REFUSED)
    expect(write(Cart, [pen], [() => []])).toEqual([])
  })

  it("are never given to another element with the same declared fields", () => {
    const twins = [pen, { ...pen, note: "for Bob" }]
    expect(write(Schema.Array(Item), twins, [structuredClone])).toEqual(twins)
    expect(write(Schema.Array(Item), twins, [(items: Items) => structuredClone(items.slice(1))])).toEqual(REFUSED)
  })

  it("don't take part in the equality of a hash set's members", () => {
    const remove = (set: HashSet.HashSet<Item>) => HashSet.remove(set, { sku: "pen", count: 1 })
    expect(write(Schema.HashSet(Item), [pen, ink], [remove])).toEqual([ink])
    const twins = [pen, { ...pen, note: "for Bob" }]
    expect(write(Schema.HashSet(Item), twins, [same, same])).toEqual(twins)
  })

  it("survive a migration that has a way down, and end with one that has none", () => {
    const [V1, V2] = [Schema.Array(Item), Schema.Struct({ items: Schema.Array(Item) })]
    const up = (items: Items) => ({ items })
    expect(write(V2, [pen], [same], Versions.from(V1).to(V2, up, ({ items }) => items))).toEqual([pen])
    expect(JSON.stringify(write(V2, [pen], [structuredClone], Versions.from(V1).to(V2, up)))).toMatch(/"count":1\}\]/)
  })
})
