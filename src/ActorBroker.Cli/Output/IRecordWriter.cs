using ActorBroker.Log;

namespace ActorBroker.Cli.Output;

/// <summary>Prints records in one output format.</summary>
internal interface IRecordWriter
{
    /// <summary>What is printed for a key or value; by default its bytes.</summary>
    Func<NullableBytes, NullableBytes> Decode { get; set; }

    void Write(int partition, Record record);
}
