/** The schemas for the parts of Kubernetes API responses that discovery uses. */
import { Schema } from "effect"

/** Declares an optional field. Go either omits an empty value or writes `null`. */
const optionalField = <S extends Schema.Constraint>(schema: S): Schema.optionalKey<Schema.NullOr<S>> =>
  Schema.optionalKey(Schema.NullOr(schema))

/**
 * The fields that discovery reads from a pod (`status`), an EndpointSlice (`endpoints`) or an error (`code` and
 * `message`).
 */
export const Resource = Schema.Struct({
  metadata: optionalField(Schema.Struct({
    name: optionalField(Schema.String),
    resourceVersion: optionalField(Schema.String),
    deletionTimestamp: optionalField(Schema.String)
  })),
  status: optionalField(Schema.Union([
    Schema.Struct({ phase: optionalField(Schema.String), podIP: optionalField(Schema.String) }),
    Schema.String
  ])),
  endpoints: optionalField(Schema.Array(Schema.Struct({
    addresses: optionalField(Schema.Array(Schema.String)),
    conditions: optionalField(Schema.Struct({ terminating: optionalField(Schema.Boolean) }))
  }))),
  code: optionalField(Schema.Number),
  message: optionalField(Schema.String)
})

export const ResourceList = Schema.Struct({
  metadata: Schema.Struct({ resourceVersion: Schema.String }),
  items: optionalField(Schema.Array(Resource))
})
export const ResourceEvent = Schema.Struct({ type: Schema.String, object: Resource })

/**
 * Returns the hosts to dial. Pods that are not ready are included, because a node may become ready only after it has
 * joined. Terminating pods are excluded.
 */
export const hostsOf = ({ endpoints, metadata, status }: typeof Resource.Type): ReadonlyArray<string> => {
  if (typeof status === "object" && status?.podIP) {
    return status.phase === "Running" && !metadata?.deletionTimestamp ? [status.podIP] : []
  }
  // All addresses of an endpoint belong to the same pod, so the first address is enough.
  return (endpoints ?? []).flatMap(({ addresses, conditions }) =>
    conditions?.terminating === true ? [] : addresses?.slice(0, 1) ?? []
  )
}
