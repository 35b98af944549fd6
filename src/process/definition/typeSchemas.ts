/** Lists the schemas with which a process type writes values, to a store or to another node. */
import { collectionsOf } from "../../model/hosted/declaredCollections.ts"
import type { HostedType, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import type { NamedSchema } from "../../model/schemas/ambiguousUnions.ts"
import { plainSchema } from "../../model/schemas/plainSchema.ts"

/** Returns the schemas of a process type. Of a state or a collection with versions, only the latest version counts. */
export const schemasOf = ({ args, declared, messages, name, state }: HostedType): ReadonlyArray<NamedSchema> => {
  const latest = (what: string, codec: PlainCodec): NamedSchema => [what, (codec.versions?.all.at(-1) ?? codec).schema]
  return [
    latest(`args of "${name}"`, args),
    latest(`state of "${name}"`, state),
    ...Array.from(collectionsOf(declared), ([key, { codec }]) => latest(`collection "${key}" of "${name}"`, codec)),
    ...Array.from(
      declared.views.values(),
      (view): NamedSchema => [`view "${view.name}" of "${name}"`, plainSchema(view.schema).ast]
    ),
    ...[...messages.values()].flatMap(({ error, isStream, middleware, payload, success, tag, label = tag }) => [
      latest(`payload of "${label}" of "${name}"`, payload),
      latest(`${isStream ? "elements of" : "reply to"} "${label}" of "${name}"`, success),
      latest(`errors of "${label}" of "${name}"${middleware === undefined ? "" : " and of its middleware"}`, error)
    ])
  ]
}
