using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Skep.Dispatch.Leader;
using Skep.Leader;
using Xunit;

namespace Skep.UnitTests.Dispatch;

/// <summary>What a follower sends is what the leader takes.</summary>
public sealed class InputCodecTests
{
    private static readonly Type[] Kinds = [.. typeof(Input).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Input)) && !type.IsAbstract)];

    public static TheoryData<string> KindsThatAreForwarded => [.. Kinds.Where(kind => !Sample(kind).StaysHere).Select(kind => kind.Name)];

    public static TheoryData<string> KindsThatStay => [.. Kinds.Where(kind => Sample(kind).StaysHere).Select(kind => kind.Name)];

    [Theory]
    [MemberData(nameof(KindsThatAreForwarded))]
    public void Each_kind_of_input_arrives_whole(string kind)
    {
        var sent = Sample(Kinds.Single(type => type.Name == kind));
        var taken = InputCodec.Decode(InputCodec.Encode(sent));
        // One node's report travels as many nodes' do.
        Assert.Equal(Show(sent is TaskStatusReport report ? new TaskStatusReports([report]) : sent), Show(taken));
    }

    [Theory]
    [MemberData(nameof(KindsThatStay))]
    public void A_leaders_own_word_is_not_forwarded(string kind) =>
        Assert.Throws<ArgumentException>(() => InputCodec.Encode(Sample(Kinds.Single(type => type.Name == kind))));

    [Fact]
    public void A_call_arrives_with_its_senders_role()
    {
        var call = new ControlCall(new Wire.RemoveServiceRequest()) { Permit = Skep.Docker.Access.Permit.Parse("deployer:shop@team") };
        Assert.Equal(call, InputCodec.Decode(InputCodec.Encode(call)));
    }

    [Fact]
    public void A_node_that_says_nothing_new_of_itself_arrives_so()
    {
        var arrival = new NodeArrived("n1", null, "", "run", "session");
        Assert.Equal(arrival, InputCodec.Decode(InputCodec.Encode(arrival)));
    }

    [Fact]
    public void Statuses_of_many_nodes_arrive_whole()
    {
        var sent = new TaskStatusReports([
            new TaskStatusReport("n1", [new("t1", new Wire.TaskStatus { State = Wire.TaskState.Running }), new("t2", new Wire.TaskStatus { State = Wire.TaskState.Failed, Err = "no" })]),
            new TaskStatusReport("n2", [new("t3", new Wire.TaskStatus { Message = "started" })])]);
        Assert.Equal(Show(sent), Show(InputCodec.Decode(InputCodec.Encode(sent))));
    }

    private static Input Sample(Type kind) => (Input)Sample(kind, "");

    /// <summary>A value in which nothing is as it is by default, so that whatever is forgotten on the way is missed.</summary>
    private static object Sample(Type type, string name)
    {
        if (type == typeof(string)) return name;
        if (type == typeof(bool)) return true;
        if (type == typeof(uint)) return 7u;
        if (type == typeof(int)) return 7;
        if (type.IsEnum) return Enum.GetValues(type).Cast<object>().Last();
        if (type == typeof(IMessage)) return new Wire.RemoveServiceRequest { ServiceId = name };
        if (type.IsAssignableTo(typeof(IMessage))) return Fill((IMessage)Activator.CreateInstance(type)!);
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReadOnlyList<>))
        {
            var list = Array.CreateInstance(type.GenericTypeArguments[0], 1);
            list.SetValue(Sample(type.GenericTypeArguments[0], name), 0);
            return list;
        }
        var constructor = type.GetConstructors().MaxBy(constructor => constructor.GetParameters().Length)!;
        return constructor.Invoke([.. constructor.GetParameters().Select(parameter => Sample(parameter.ParameterType, parameter.Name!))]);
    }

    private static IMessage Fill(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder().Where(field => !field.IsRepeated))
        {
            if (field.FieldType == FieldType.String) field.Accessor.SetValue(message, field.Name);
            if (field.FieldType == FieldType.Bytes) field.Accessor.SetValue(message, ByteString.CopyFromUtf8(field.Name));
        }
        return message;
    }

    /// <summary>All that it holds, as text: records compare lists by reference.</summary>
    private static string Show(object? value) => value switch
    {
        null or string or IMessage or ValueType or Skep.Docker.Access.Permit => $"{value}",
        IEnumerable list => $"[{string.Join(", ", list.Cast<object>().Select(Show))}]",
        _ => $"{value.GetType().Name} {{ {string.Join(", ", value.GetType().GetProperties().Select(property => $"{property.Name} = {Show(property.GetValue(value))}"))} }}",
    };
}
