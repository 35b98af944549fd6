// The types that are exported only because public signatures mention them. The API reference lists them at the end of
// their page, and leaves them out of its outline.

const byModule: Readonly<Record<string, ReadonlyArray<string>>> = {
  Collection: ["CollectionOwner"],
  Index: ["LeadingFields"],
  Log: ["LogOwner"],
  Process: [
    "Answer",
    "Answers",
    "EffectTags",
    "HandlerResult",
    "HandlersServices",
    "MessageArguments",
    "NoOthers",
    "PayloadArgument",
    "ProcessScope",
    "StateView",
    "StructOf",
    "Tagged",
    "UnprovidedServices"
  ],
  Sends: ["Declared", "ReceiversOf", "SenderOf", "Sending"],
  States: ["SwormClass"],
  Sworm: [
    "ABackendSuchAsMemoryLayerOrSetupLayer",
    "AcquireContextOf",
    "CheckedImplementation",
    "DeclaredClass",
    "DurableClient",
    "HandlersOf",
    "ImplementationOf",
    "Implemented",
    "Needed",
    "ReturningOf",
    "RpcsOf",
    "UnfitHandlers"
  ],
  discovery: ["Needs"],
  projection: ["ProjectedSworm"],
  remote: [
    "ClientErrorOf",
    "Creatable",
    "CreateArguments",
    "CreateSchema",
    "ExposedTypes",
    "Extensible",
    "Extension",
    "ExtensionOf",
    "ExtensionTypes",
    "Listable",
    "ListedMetadata"
  ],
  room: ["AnyStruct", "ConnectRule", "HiddenHandlers", "HiddenMessages", "OwnerRule", "RoomOwner", "TypesOf"],
  web: ["NameOptionsOf"]
}

/** Each type with its namespace or entry point, as in `Process.NoOthers`. */
export const auxiliaryTypes: ReadonlyArray<string> = Object.entries(byModule)
  .flatMap(([module, names]) => names.map((name) => `${module}.${name}`))
