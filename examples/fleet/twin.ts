/** A reading changes the state, the indexes, the history and the timer, and is sent to the site: all in one transaction. */
import { Effect, Ref } from "effect"
import { Sends, type Sworm } from "@sworm/sworm"
import { history, Site, Sites, Twin, Twins } from "./model.ts"

const HISTORY_MS = 6 * 3_600_000

type State = typeof Twin.state.Type

const update = (self: Sworm.SelfOf<typeof Twin>, change: (twin: State) => Partial<State>): Effect.Effect<void> =>
  Ref.update(self.state, (twin) => ({ ...twin, ...change(twin) }))

export const TwinLive = Twins.toLayer(Sends.from(Twin, [Sites.receiver(Site)]), {
  init: ({ args: { site } }) =>
    Effect.succeed({ site, isOnline: false, battery: 100, firmware: 1, readings: 0, desiredFirmware: 1, commands: [] }),
  handlers: {
    Report: Effect.fnUntraced(function* (reading, self) {
      const { at, battery, firmware, tenths } = reading
      yield* update(self, ({ readings }) => ({ isOnline: true, battery, firmware, readings: readings + 1 }))
      yield* history.set(self, at, reading)
      yield* history.removeRange(self, { before: at - HISTORY_MS })
      yield* self.timers.after("Silence", "5 minutes") // replaces the timer of the previous reading
      yield* self.send(Site, self.args.site, "Add", { tenths }, { start: {} })
    }),
    Silence: (_, self) => update(self, () => ({ isOnline: false })),
    Upgrade: ({ firmware }, self) => update(self, () => ({ desiredFirmware: firmware })),
    Command: (command, self) => update(self, ({ commands }) => ({ commands: [...commands, command] })),
    Done: ({ id }, self) => update(self, ({ commands }) => ({ commands: commands.filter((one) => one.id !== id) })),
    History: (_, self) =>
      Effect.map(history.list(self, { reverse: true }), ({ entries }) => entries.map(({ value }) => value))
  },
  returned: ({ detail, name }, self) => Effect.logError(`${name} may lack a reading of ${self.name}: ${detail}`)
})
