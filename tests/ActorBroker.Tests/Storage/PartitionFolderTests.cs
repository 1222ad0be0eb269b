using ActorBroker.Messages;
using ActorBroker.Migration;
using ActorBroker.Storage;

namespace ActorBroker.Tests.Storage;

public sealed class PartitionFolderTests
{
    [Theory]
    [InlineData("orders", "orders-3")]
    [InlineData("pay.ments_-1", "pay.ments_-1-3")]
    [InlineData("Orders", "Orders~b7e8acdd522e6190-3")]
    public void Folder_is_named_after_its_partition(string topic, string folder) => Assert.Equal(folder, NameOf(topic));

    [Fact]
    public void Names_that_differ_only_in_case_get_case_insensitively_distinct_folders()
    {
        string[] topics = ["orders", "Orders", "ORDERS", "oRders", "ordersX", "orders-x"];
        var longest = new string('n', 248);

        Assert.Equal(topics.Length, topics.Select(NameOf).Distinct(StringComparer.OrdinalIgnoreCase).Count());
        Assert.Equal(
            3, new[] { longest + "a", longest + "A", longest.ToUpperInvariant() + "A" }.Select(NameOf)
                .Distinct(StringComparer.OrdinalIgnoreCase).Count());
    }

    [Theory]
    [InlineData('n')]
    [InlineData('N')]
    public void The_longest_name_fits(char letter) =>
        Assert.InRange(PartitionFolder.NameOf(new TopicPartition(new string(letter, 249), 9999)).Length, 249, 255);

    [Theory]
    [InlineData("orders-3")]
    [InlineData("Orders~b7e8acdd522e6190-3")]
    [InlineData("Orders-3.0a1b.stray")]
    [InlineData("Something")]
    [InlineData("-3")]
    public void Correctly_named_folder_keeps_its_name(string folder) => Assert.Null(DataMigration.NewNameOf(folder));

    [Fact]
    public void Legacy_folders_are_renamed_to_the_current_scheme() =>
        Assert.Equal(NameOf("Or-Ders"), DataMigration.NewNameOf("Or-Ders-3"));

    private static string NameOf(string topic) => PartitionFolder.NameOf(new TopicPartition(topic, 3));
}
