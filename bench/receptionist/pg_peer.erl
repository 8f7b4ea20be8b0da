%% One node with Erlang's pg, controlled by bench-receptionist. It reads one command per line from standard input. For
%% each command it writes one line to standard output: "ok NUMBER..." or "error REASON". muster_peer.hpp describes the
%% commands; this file implements them with pg.
%%
%% Times come from os:perf_counter/1, which is CLOCK_MONOTONIC on Linux. std::chrono::steady_clock uses the same clock,
%% so times from different processes can be compared.
%%
%%   erl -noinput -name a@127.0.0.1 -setcookie COOKIE -pa DIR -s pg_peer main -extra OTHER...
-module(pg_peer).
-export([main/0]).

-define(SCOPE, bench).
-define(POLL_MS, 1).
-define(CONNECT_PAUSE_MS, 200).

-record(state, {actors = {}, follower, samples = []}).

main() ->
    {ok, _} = pg:start(?SCOPE),
    [connect(list_to_atom(Other)) || Other <- init:get_plain_arguments()],
    Input = open_port({fd, 0, 1}, [{line, 4096}, binary, eof]),
    Follower = spawn_link(fun() -> follow(#{}, #{}, []) end),
    serve(Input, #state{actors = spawn_actors(1), follower = Follower}).

%% The other node may not have started yet.
connect(Node) ->
    case net_kernel:connect_node(Node) of
        true -> ok;
        false -> timer:sleep(?CONNECT_PAUSE_MS), connect(Node)
    end.

serve(Input, State) ->
    receive
        {Input, {data, {eol, Line}}} ->
            {Answer, Next} =
                try
                    do([word(W) || W <- binary:split(Line, <<" ">>, [global])], State)
                catch
                    Class:Why -> {{error, {Class, Why}}, State}
                end,
            port_command(Input, [text(Answer), $\n]),
            serve(Input, Next);
        {Input, eof} ->
            halt(0)
    end.

text({error, Why}) -> io_lib:format("error ~0p", [Why]);
text(Numbers) -> ["ok" | [[$\s, integer_to_binary(N)] || N <- Numbers]].

%% Converts a word to an integer if it is a number.
word(Word) ->
    try binary_to_integer(Word) catch error:badarg -> Word end.

now_ns() -> os:perf_counter(nanosecond).

%% --- the commands ---

do([<<"version">>], State) ->
    {[list_to_integer(erlang:system_info(otp_release))], State};
do([<<"members">>, Count], State) ->
    until(fun() -> length(nodes()) + 1 >= Count end),
    {[], State};
do([<<"spawn">>, Count], State) ->
    {[], State#state{actors = spawn_actors(Count)}};
do([<<"follow">>, Key], State) ->
    State#state.follower ! {follow, Key},
    {[], State};
do([<<"await">>, Key, Size], State) ->
    {[await(Key, Size, State)], State};
do([<<"register">>, Key], State) ->
    Actor = element(1, State#state.actors),
    Begin = now_ns(),
    ok = pg:join(?SCOPE, Key, Actor),
    {[Begin], State};
do([<<"deregister">>, Key], State) ->
    Actor = element(1, State#state.actors),
    Begin = now_ns(),
    ok = pg:leave(?SCOPE, Key, Actor),
    {[Begin], State};
do([<<"fill">>, Prefix, Count], State) ->
    Actors = State#state.actors,
    Pairs = [{key(Prefix, I), element(I rem size(Actors) + 1, Actors)} || I <- lists:seq(0, Count - 1)],
    Begin = now_ns(),
    [ok = pg:join(?SCOPE, Key, Actor) || {Key, Actor} <- Pairs],
    {[Begin, now_ns()], State};
do([<<"crowd">>, Key], State) ->
    [ok = pg:join(?SCOPE, Key, Actor) || Actor <- tuple_to_list(State#state.actors)],
    {[], State};
do([<<"count">>, Prefix, Count], State) ->
    {[length(remaining(Prefix, Count))], State};
do([<<"sample">>, Prefix, Count, Samples], State) ->
    Numbers = lists:usort([(I * Count) div Samples || I <- lists:seq(0, Samples - 1)] ++ [Count - 1]),
    Keys = [key(Prefix, I) || I <- Numbers],
    [State#state.follower ! {follow, Key} || Key <- Keys],
    [await(Key, 1, State) || Key <- Keys],
    {[], State#state{samples = Keys}};
do([<<"gone">>, Prefix, Count], State) ->
    Last = lists:max([await(Key, 0, State) || Key <- State#state.samples]),
    case remaining(Prefix, Count) of
        [] -> {[Last, 0], State};
        Left ->
            [until(fun() -> pg:get_members(?SCOPE, Key) =:= [] end) || Key <- Left],
            {[now_ns(), length(Left)], State}
    end;
do([<<"lookup">>, Key, Count], State) ->
    {apart(fun() -> look(Key, Count) end) ++ [length(pg:get_members(?SCOPE, Key))], State};
do([<<"find">>, Key, Count], State) ->
    Finder = spawn(fun finder/0),
    Took = apart(fun() -> find(Finder, Key, Count) end),
    exit(Finder, kill),
    {Took, State};
do([<<"churn">>, Count, Outstanding], State) ->
    Keys = list_to_tuple([key(<<"churn-">>, I) || I <- lists:seq(0, Outstanding - 1)]),
    Actor = element(1, State#state.actors),
    {apart(fun() -> churn(Keys, Actor, Count) end), State};
do([<<"echo">>], State) ->
    ok = pg:join(?SCOPE, echo, spawn(fun() -> echo(0) end)),
    {[], State};
do([<<"bursts">>, Count, Size, UnansweredMax], State) ->
    until(fun() -> pg:get_members(?SCOPE, echo) =/= [] end),
    [Echo] = pg:get_members(?SCOPE, echo),
    {apart(fun() -> bursts(Echo, Size, Count, 0, UnansweredMax) end), State};
do([<<"settle">>], State) ->
    [erlang:garbage_collect(Process) || Process <- processes()],
    {[], State};
do([<<"heap">>], State) ->
    {[erlang:memory(total)], State}.

spawn_actors(Count) ->
    list_to_tuple([spawn(fun() -> receive stop -> ok end end) || _ <- lists:seq(1, Count)]).

%% A key has 16 characters: the prefix, then the number with leading zeros.
key(Prefix, Number) ->
    Digits = integer_to_binary(Number),
    Zeroes = binary:copy(<<"0">>, 16 - byte_size(Prefix) - byte_size(Digits)),
    <<Prefix/binary, Zeroes/binary, Digits/binary>>.

until(Condition) ->
    case Condition() of
        true -> ok;
        false -> timer:sleep(?POLL_MS), until(Condition)
    end.

%% Runs the function in a new process with a fresh heap. Returns the time in nanoseconds.
apart(Function) ->
    Self = self(),
    Process = spawn_link(fun() ->
        Begin = now_ns(),
        Function(),
        Self ! {self(), now_ns() - Begin}
    end),
    receive {Process, Took} -> [Took] end.

look(_, 0) -> ok;
look(Key, Left) ->
    [_ | _] = pg:get_members(?SCOPE, Key),
    look(Key, Left - 1).

%% pg has no lookup by message, so this minimal process provides one.
finder() ->
    receive
        {find, From, Key} -> From ! {listing, Key, pg:get_members(?SCOPE, Key)}
    end,
    finder().

find(_, _, 0) -> ok;
find(Finder, Key, Left) ->
    Finder ! {find, self(), Key},
    receive {listing, Key, [_ | _]} -> ok end,
    find(Finder, Key, Left - 1).

churn(_, _, 0) -> ok;
churn(Keys, Actor, Left) ->
    Key = element(Left rem size(Keys) + 1, Keys),
    ok = pg:join(?SCOPE, Key, Actor),
    ok = pg:leave(?SCOPE, Key, Actor),
    churn(Keys, Actor, Left - 1).

echo(Count) ->
    receive
        {echo, _} -> echo(Count + 1);
        {echo, _, From} -> From ! {work, Count + 1}, echo(0)
    end.

bursts(_, _, 0, 0, _) -> ok;
bursts(Echo, Size, Left, Unanswered, Max) when Left > 0, Unanswered < Max ->
    burst(Echo, 1, Size),
    bursts(Echo, Size, Left - 1, Unanswered + 1, Max);
bursts(Echo, Size, Left, Unanswered, Max) ->
    receive {work, Size} -> bursts(Echo, Size, Left, Unanswered - 1, Max) end.

burst(Echo, Size, Size) -> Echo ! {echo, Size, self()};
burst(Echo, Number, Size) ->
    Echo ! {echo, Number},
    burst(Echo, Number + 1, Size).

remaining(Prefix, Count) ->
    [Key || I <- lists:seq(0, Count - 1), Key <- [key(Prefix, I)], pg:get_members(?SCOPE, Key) =/= []].

%% --- the subscriber ---

await(Key, Size, State) ->
    State#state.follower ! {await, self(), Key, Size},
    receive {reached, Key, Time} -> Time end.

%% The argument Known maps each key to its member count and the time of its last change. The argument Asked lists the
%% processes that wait for a count.
follow(Keys, Known, Asked) ->
    receive
        {follow, Key} ->
            {Monitor, Members} = pg:monitor(?SCOPE, Key),
            told(Keys#{Monitor => Key}, Known, Asked, Key, length(Members), now_ns());
        {Monitor, join, Key, Members} when is_map_key(Monitor, Keys) ->
            Time = now_ns(),
            {Size, _} = maps:get(Key, Known),
            told(Keys, Known, Asked, Key, Size + length(Members), Time);
        {Monitor, leave, Key, Members} when is_map_key(Monitor, Keys) ->
            Time = now_ns(),
            {Size, _} = maps:get(Key, Known),
            told(Keys, Known, Asked, Key, Size - length(Members), Time);
        {await, From, Key, Size} ->
            case Known of
                #{Key := {Size, Time}} ->
                    From ! {reached, Key, Time},
                    follow(Keys, Known, Asked);
                _ -> follow(Keys, Known, [{From, Key, Size} | Asked])
            end
    end.

told(Keys, Known, Asked, Key, Size, Time) ->
    Answered = [Waiter || {_, K, S} = Waiter <- Asked, K =:= Key, S =:= Size],
    [From ! {reached, Key, Time} || {From, _, _} <- Answered],
    follow(Keys, Known#{Key => {Size, Time}}, Asked -- Answered).
