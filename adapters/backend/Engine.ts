/**
 * Provides the layer of each service, and the engine on which these layers are built. Every backend is `layerServices`
 * on top of an engine. `layerOnStore` composes the two for an external store that owns the names, such as etcd.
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
