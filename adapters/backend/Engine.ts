/**
 * Provides the layer of each service, and the engine on which these layers are built. Every backend is `layerServices`
 * on top of an engine. `layerOnStore` composes the two for an external store that owns the names, such as etcd.
 *
 * An _engine_ is the runtime of one node. `layerFrom(backend)` provides `Engine`, and requires whatever the backend
 * requires. `layerRegistry`, `layerSupervisor`, `layerMembership`, `layerHandoff` and `layerDispatch` each provide one
 * service from `Engine`, and `layerServices` provides all five.
 *
 * @module
 */
export {
  Engine,
  layerDispatch,
  layerFrom,
  layerHandoff,
  layerMembership,
  layerOnStore,
  layerRegistry,
  layerServices,
  layerSupervisor
} from "../../src/services/layers.ts"
