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
