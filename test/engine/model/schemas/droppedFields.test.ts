/** Tests which fields of a later program's payload an earlier schema drops. */
import { Option, Schema } from "effect"
import { expect, it } from "vitest"
import { droppedFields, whyUnknownFields } from "../../../../src/model/schemas/droppedFields.ts"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"

const Old = Schema.Struct({ sku: Schema.String })
const New = Schema.Struct({ sku: Schema.String, note: Schema.optionalKey(Schema.String) })
const item = { sku: "a", note: "b" }

const treeOf = (Item: Schema.Top): Schema.Top => {
  const Tree: Schema.Top = Schema.Struct({ item: Item, children: Schema.Array(Schema.suspend(() => Tree)) })
  return Tree
}

it.each<[string, (Item: Schema.Top) => Schema.Top, unknown, string]>([
  ["a struct", (Item) => Item, item, "note"],
  ["a nested struct", (Item) => Schema.Struct({ item: Item }), { item }, "item.note"],
  ["a list", (Item) => Schema.Struct({ all: Schema.Array(Item) }), { all: [{ sku: "a" }, item, item] }, "all[].note"],
  ["a tuple", (Item) => Schema.Tuple([Schema.Int, Item]), [1, item], "[].note"],
  ["a record", (Item) => Schema.Record(Schema.String, Item), { x: item }, "x.note"],
  ["a nullable field", (Item) => Schema.Struct({ item: Schema.NullOr(Item) }), { item }, "item.note"],
  ["an option", (Item) => Schema.Option(Item), Option.some(item), "value.note"],
  ["a map", (Item) => Schema.ReadonlyMap(Schema.String, Item), new Map([["x", item]]), "[][].note"],
  ["a recursive schema", treeOf, { item: { sku: "a" }, children: [{ item, children: [] }] }, "children[].item.note"],
  [
    "one member of a union",
    (Item) => Schema.Union([Schema.TaggedStruct("A", { item: New }), Schema.TaggedStruct("B", { item: Item })]),
    { _tag: "B", item },
    "item.note"
  ]
])("a new field in %s is found, and equal schemas drop nothing", (_, schemaOf, value, path) => {
  const [oldCodec, newCodec] = [plainCodec(schemaOf(Old)), plainCodec(schemaOf(New))]
  const encoded = newCodec.encode(value)
  if (encoded._tag === "Failure") throw new Error(String(encoded.cause))
  expect(oldCodec.decode(encoded.value)._tag).toBe("Success")
  expect([droppedFields(oldCodec, encoded.value), droppedFields(newCodec, encoded.value)]).toEqual([[path], []])
})

it.each([Schema.Unknown, Schema.Json, Schema.Struct({}), Schema.Record(Schema.String, Schema.String)])(
  "an open schema drops nothing: %#",
  (schema) => expect(droppedFields(plainCodec(Schema.Struct({ data: schema })), { data: item })).toEqual([])
)

it("the rejection stays short, whatever fields a caller sends", () => {
  const paths = Array.from({ length: 1000 }, (_, index) => `${index}`.repeat(1000))
  expect(whyUnknownFields("Cart", "Add", paths).length).toBeLessThan(800)
})
