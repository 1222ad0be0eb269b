using System.Reflection;

namespace ActorBroker.Tests.Conventions;

/// <summary>A record's <c>ToString</c> prints all its public properties, for example in a log line.</summary>
public sealed class RecordTests
{
    /// <summary>A property that returns a new record of the same type recurses forever, and the stack overflow kills the node.</summary>
    [Fact]
    public void No_record_has_a_recursive_ToString()
    {
        var records =
            new[] { typeof(BrokerNode), typeof(Raft.RaftCore), typeof(Log.PartitionLog), typeof(Kafka.ApiKey), typeof(Messages.NodeId) }
            .SelectMany(one => one.Assembly.GetTypes())
            .Where(
                type => type.GetMethod(
                    "PrintMembers", BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.DeclaredOnly) is not null)
            .ToArray();

        Assert.True(records.Length > 100);
        Assert.Empty(records.SelectMany(type => type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .Where(property => !property.CanWrite && (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType) == type)
            .Select(property => $"{type}.{property.Name}")));
    }
}
