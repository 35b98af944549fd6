/** A reading changes the state, the indexes, the history and the timer, and is sent to the site: all in one transaction. */
import { Effect, Ref } from "effect"
import { Sends, type Sworm } from "@sworm/sworm"
import { Connection, Connections, history, NoReply, Offline, Site, Sites, Twin, Twins } from "./model.ts"

const HISTORY_MS = 6 * 3_600_000
const CHECK_AFTER = "5 minutes"

type State = typeof Twin.state.Type

const update = (self: Sworm.SelfOf<typeof Twin>, change: (twin: State) => Partial<State>): Effect.Effect<void> =>
  Ref.update(self.state, (twin) => ({ ...twin, ...change(twin) }))

export const TwinLive = Twins.toLayer(Sends.from(Twin, [Sites.receiver(Site)]), {
  init: ({ args: { site } }) =>
    Effect.succeed({ site, isOnline: false, battery: 100, firmware: 1, readings: 0, desiredFirmware: 1 }),
  handlers: {
    Connected: Effect.fnUntraced(function* (_, self) {
      yield* update(self, () => ({ isOnline: true }))
      yield* self.timers.after("Silence", CHECK_AFTER)
      return self.args.site
    }),
    Report: Effect.fnUntraced(function* (reading, self) {
      const { at, battery, firmware, tenths } = reading
      yield* update(self, ({ readings }) => ({ isOnline: true, battery, firmware, readings: readings + 1 }))
      yield* history.set(self, at, reading)
      yield* history.removeRange(self, { before: at - HISTORY_MS })
      yield* self.timers.after("Silence", CHECK_AFTER) // replaces the timer of the previous reading
      yield* self.send(Site, self.args.site, "Add", { tenths }, { start: {} })
    }),
    // Heartbeats never reach the twin. The gateway closes a silent socket, and this timer notices that.
    Silence: Effect.fnUntraced(function* (_, self) {
      const isConnected = yield* Effect.orElseSucceed((yield* Connections).exists(self.name), () => true)
      yield* isConnected ? self.timers.after("Silence", CHECK_AFTER) : update(self, () => ({ isOnline: false }))
    }),
    Upgrade: ({ firmware }, self) => update(self, () => ({ desiredFirmware: firmware })),
    // The twin handles one message at a time, so a device never has two open commands.
    Command: Effect.fnUntraced(function* (command, { name }) {
      const connection = (yield* Connections).client(Connection, name, { timeout: "5 seconds" })
      return yield* Effect.mapError(
        connection.Ask(command),
        ({ mayHaveRun }) =>
          mayHaveRun
            ? new NoReply({ message: `${name} has not replied. The command may have run` })
            : new Offline({ message: `${name} is offline. The command has not run` })
      )
    }),
    History: (_, self) =>
      Effect.map(history.list(self, { reverse: true }), ({ entries }) => entries.map(({ value }) => value))
  },
  returned: ({ detail, name }, self) => Effect.logError(`${name} may lack a reading of ${self.name}: ${detail}`)
})
