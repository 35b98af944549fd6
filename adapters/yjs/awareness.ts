/** Shares the awareness states of Yjs, such as cursors, through the presence of a room. */
import {
  applyAwarenessUpdate,
  type Awareness,
  encodeAwarenessUpdate,
  removeAwarenessStates
} from "y-protocols/awareness"
import type { DocumentStore, EditorPresence } from "./protocol.ts"

/** A room that has moved lists no peers until they have resent their presence, which must not make cursors flicker. */
const REMOVAL_DELAY_MS = 2000
/**
 * Yjs renews a state from a timer every 15 to 18 seconds, and drops a peer's state after 30. A background tab's timers may
 * run only once a minute, so a page also renews a state of this age whenever it receives the state of a peer.
 */
const RENEWAL_AGE_MS = 10_000

/** Begins to share the states, and returns a function that stops sharing and removes the states of all peers. */
export const shareAwareness = (room: DocumentStore<unknown>, awareness: Awareness): () => void => {
  const { clientID } = awareness
  const applied = new WeakSet<EditorPresence>()
  /** The peers' Yjs clients. A client that the room no longer lists has the timer of its removal. */
  const clients = new Map<number, ReturnType<typeof setTimeout> | undefined>()
  let sentAtMs = 0

  const send = (): void => {
    sentAtMs = performance.now()
    try {
      room.setPresence({ client: clientID, update: encodeAwarenessUpdate(awareness, [clientID]) })
    } catch (error) {
      console.warn(`Other editors don't receive this awareness state: ${error}`)
    }
  }
  const onUpdate = (changes: Readonly<Record<string, ReadonlyArray<number>>>, origin: unknown): void => {
    if (origin !== room && Object.values(changes).some((ids) => ids.includes(clientID))) send()
  }
  const apply = (peer: EditorPresence): void => {
    applied.add(peer)
    try {
      applyAwarenessUpdate(awareness, peer.update, room)
    } catch (error) {
      console.warn(`The awareness state of the Yjs client ${peer.client} could not be applied: ${error}`)
    }
    const ownState = awareness.getLocalState()
    if (ownState !== null && performance.now() - sentAtMs >= RENEWAL_AGE_MS) awareness.setLocalState(ownState)
  }
  const remove = (client: number): void => {
    clearTimeout(clients.get(client))
    clients.delete(client)
    removeAwarenessStates(awareness, [client], room)
    // Yjs would otherwise ignore the unchanged state of a peer that returns.
    awareness.meta.delete(client)
  }

  awareness.on("update", onUpdate)
  send()
  const unsubscribe = room.subscribe(({ value }) => {
    const absentClients = new Set(clients.keys())
    for (const peer of Object.values(value?.peers ?? {})) {
      if (peer.client === clientID) continue
      absentClients.delete(peer.client)
      clearTimeout(clients.get(peer.client))
      clients.set(peer.client, undefined)
      if (!applied.has(peer)) apply(peer)
    }
    for (const client of absentClients) {
      clients.set(client, clients.get(client) ?? setTimeout(remove, REMOVAL_DELAY_MS, client))
    }
  })
  return () => {
    unsubscribe()
    awareness.off("update", onUpdate)
    for (const client of [...clients.keys()]) remove(client)
  }
}
