using System.Runtime.CompilerServices;
using ActorBroker.Connect.Codecs;
using ActorBroker.Connect.Schemas;

// These types were released in this assembly, and are defined in ActorBroker.SchemaRegistry.
[assembly: TypeForwardedTo(typeof(PayloadDecoder))]
[assembly: TypeForwardedTo(typeof(RegistryAnswer))]
[assembly: TypeForwardedTo(typeof(RegistryRequest))]
[assembly: TypeForwardedTo(typeof(SchemaRegistry))]
[assembly: TypeForwardedTo(typeof(SchemaSnapshot))]
