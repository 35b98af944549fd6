/** What copies of Sworm don't need to share, grouped by the reason. */
type NamesByReason = Readonly<Record<string, ReadonlyArray<string>>>

export const UNSHARED_STATE: NamesByReason = {
  "It is a cache or a buffer, which each copy can fill for itself.": [
    "adapters/observe/eventHistory.ts descriptions",
    "adapters/room/host.ts sortedConnectionsOf",
    "adapters/sql/snapshotStore.ts lastSworm",
    "adapters/web/socketWrites.ts lastText",
    "adapters/web/socketWrites.ts lastFrame",
    "adapters/workflow/finalizers.ts builtInFinalizerSources",
    "adapters/workflow/internalsProbes.ts passes",
    "adapters/workflow/internalsProbes.ts hasSeenJobToken",
    "adapters/workflow/secrets.ts isRedactedRecognized",
    "adapters/workflow/secrets.ts pathCache",
    "adapters/workflow/valueCodecs.ts codecs",
    "adapters/yjs/serverCalls.ts idleClients",
    "src/model/schemas/ambiguousUnions.ts ambiguousUnions",
    "src/model/schemas/carriedFields.ts carryingSchema",
    "src/model/schemas/copier.ts copierOf",
    "src/model/schemas/droppedFields.ts checkOf",
    "src/model/schemas/droppedFields.ts checkOfEncoded",
    "src/model/schemas/encodedStructs.ts mapperOfType",
    "src/model/schemas/masking.ts mayHaveUntraceableSecret",
    "src/model/schemas/payloadFingerprints.ts canonical",
    "src/model/schemas/payloadFingerprints.ts comparingCodecsOf",
    "src/model/schemas/payloadFingerprints.ts withoutDefaults",
    "src/model/schemas/plainSchema.ts reorderUnions",
    "src/model/schemas/unionMembers.ts fieldsOf",
    "src/model/schemas/unknownFields.ts structsOf",
    "src/model/schemas/unknownFields.ts structOf",
    "src/node/placement/quorum.ts idsOf",
    "src/process/image/formats.ts encodedParts",
    "src/process/views/viewCodecs.ts codecOf",
    "src/process/views/viewMessages.ts messagesByView",
    "src/protocol/rules/ids.ts parsedSections",
    "src/protocol/wire/codec.ts idlePacker",
    "src/protocol/wire/entries.ts lastName",
    "src/protocol/wire/entries.ts lastNameKey",
    "src/protocol/wire/slabAllocator.ts slab",
    "src/protocol/wire/slabAllocator.ts usedBytes",
    "src/util/time/clocks.ts originMs",
    "src/util/environment.ts lastRss",
    "src/protocol/table/keyOf.ts last"
  ],
  "It only prevents a repeated warning, so each copy may warn once.": [
    "adapters/postgres/driverInternals.ts reportedNames",
    "adapters/web/logDefects.ts loggedRequests",
    "adapters/workflow/internalsProbes.ts loggedWarnings",
    "src/services/internalsProbes.ts reportedNames"
  ],
  "Only a node's engine uses it, and one copy builds the whole engine.": [
    "src/handoff/rejectedOffers.ts declinedMove",
    "src/handoff/rejectedOffers.ts declinedDuringRun",
    "src/handoff/rejectedOffers.ts forcedToLeave",
    "src/messaging/calls/caller.ts NAME_ABSENT",
    "src/node/directory/processEventLog.ts lastId",
    "src/process/messages/handlers.ts lastHandlerId",
    "src/process/messages/handlers.ts nextHandlers",
    "src/process/messages/handlers.ts nextEffect",
    "src/process/messages/handlers.ts USE_WORKING_STATE",
    "src/process/messages/overflowResponses.ts missingKeysByProcess",
    "src/process/messages/mailbox.ts batchingProcess",
    "src/process/messages/explicitCommits.ts RECALLED",
    "src/process/state/processImage.ts NOT_STARTED",
    "src/process/state/processImage.ts STATE_CHANGED",
    "src/process/state/processSnapshots.ts NO_TURNS",
    "src/process/timers/queue.ts processesWithTimerAhead",
    "src/process/timers/retries.ts attemptsByProcess",
    "src/process/load/tracing.ts borrowedSpans",
    "src/durable/collections/rules.ts NO_GENERATIONS",
    "src/durable/commit/rowItems.ts blockRefs",
    "src/durable/sends/senderCleanup.ts recordIds"
  ],
  "Only the server, client, store or backend that writes it also reads it.": [
    "adapters/gossip/replication/replication.ts NO_VERSIONS",
    "adapters/internal/httpServer/appRunner.ts closeListeners",
    "adapters/remote/sender.ts lastRequestId",
    "adapters/room/clients.ts usedStores",
    "adapters/room/feeds.ts #feedsOfMemo",
    "adapters/sql/GroupRead.ts OMITTED",
    "adapters/sql/errors.ts databaseErrorCodes",
    "adapters/web/authorization.ts TIMED_OUT",
    "adapters/websocket/deathProofs.ts exitListeners"
  ],
  "It never leaves the function that throws and catches it.": [
    "src/model/schemas/copyData.ts NOT_DATA"
  ],
  "All copies call the functions of the first copy, which use it.": [
    "adapters/internal/signals/signals.ts nodes",
    "adapters/internal/signals/signals.ts listeners",
    "adapters/internal/signals/signals.ts justRemoved",
    "adapters/internal/signals/signals.ts firstSignalAtMs",
    "adapters/internal/signals/signals.ts shutdownPromise"
  ],
  "It maps this copy's classes to the symbols that all copies share.": [
    "src/util/registeredClasses.ts symbols"
  ]
}

export const UNSHARED_CLASSES: NamesByReason = {
  "The test only selects a fast path, and another copy's effect runs as any other effect.": [
    "FiberlessContinuation",
    "FiberlessRequest",
    "Immediate",
    "Success"
  ],
  "The class belongs to Yjs, and only has the same name as a declaration of Sworm.": ["Item"],
  "Only a node's engine creates and tests the instances.": [
    "NameNotFreed",
    "PatchedBytes",
    "QuorumLostDuringStart",
    "StartAborted",
    "StateWithResponses",
    "StreamWriter",
    "WatchedCell"
  ],
  "The instances don't leave the function, collection or adapter that creates them.": [
    "BadFrame",
    "CommandError",
    "ComputedResult",
    "DialFailure",
    "ErrorResponse",
    "FailedHttpAttempt",
    "InvalidEntryError",
    "PackedEntries",
    "UnreadableAddress"
  ]
}
