import * as today from "@sworm/sworm/room"

/** The module of rooms. For the program without a room, the test replaces this file with one that exports `undefined`. */
export const Room: typeof today | undefined = today
