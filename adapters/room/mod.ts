/**
 * Rooms: durable processes that know their connected clients, for chats, games and collaborative editors. `from`
 * declares a room, and `handlers` implements it. Clients join through `Remote.client` or `Remote.connect`.
 *
 * - A client gets a snapshot, and then each later event that is addressed to it, once and in order.
 * - A client sees an event only after the event's turn is stored.
 * - Each stored `connect` has exactly one stored `close`, unless the process is deleted.
 * - A signal is not stored, and reaches a client at most once.
 * - Presence is not stored, and a client can't forge the fields that come from its connection's data.
 *
 * - **The room moves, crashes or fails over.** Sockets on other nodes stay open, and no event is lost. After a second
 *   without the room, a store reports `"reconnecting"`.
 * - **The room pauses after too many crashes.** Its clients stay, and new clients wait. Only a client whose own `join`
 *   crashes the room ends with `Crashed`.
 * - **The user closes or reloads the page.** `close` runs with `"Left"`, or with `"Lost"` if the page's last message
 *   doesn't arrive. A reloaded page has a new connection.
 * - **The client's network vanishes.** `close` runs with `"Lost"` when `grace` has passed since the server noticed. A
 *   client that returns later gets a new connection and a snapshot.
 * - **The alias by which a client has joined is removed, or given to another room.** The client stops getting the
 *   room's events after about a second, or later if the new room doesn't respond. It joins the alias's new room, or
 *   ends with `NotRegistered`. In the old room, `close` runs with `"Lost"`.
 * - **A client reads too slowly.** The client delays nobody, and resumes with a snapshot.
 * - **All nodes die, and no client returns.** Once a node runs again, the room closes the connections within five
 *   minutes plus `grace`.
 * - **A backup is restored.** Clients that have seen the lost events get a snapshot.
 * - **An operator runs `sworm state set`.** The room emits no event. Connected clients keep the old state until they
 *   reload or get another snapshot.
 *
 * @module room
 */
export type {
  EffectJoining,
  JoinedRoom,
  JoinFailure,
  PromiseJoining,
  RoomClients,
  RoomStore,
  RoomUpdate
} from "./clients.ts"
export {
  type AnyRoom,
  type ConnectRule,
  from,
  handlers,
  type HiddenHandlers,
  type HiddenMessages,
  type Hooks,
  type OwnerRule,
  type Room,
  type RoomOwner,
  type RoomType,
  type TypesOf
} from "./definition.ts"
export { Kicked, NotConnected, RoomFull } from "./errors.ts"
export { Connected, ConnectionSecret, layer, Member } from "./middleware.ts"
export type { AnyStruct, RoomLimits, RoomSchemas } from "./options.ts"
export type { Audience, CloseReason } from "./protocol.ts"
export type { RoomConnection } from "./records.ts"
export type { RoomListener } from "./listeners.ts"
export type { RoomValue } from "./session.ts"
