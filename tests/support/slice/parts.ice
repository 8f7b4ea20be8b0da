// Slice types for the messages of the tests. Compiled for tests only.

#pragma once

module MusterTest
{
    interface Gate
    {
        void open();
    }

    sequence<Gate*> Gates;

    // Contains proxies, so Muster serializes it itself, member by member.
    struct Door
    {
        string name;
        Gate* front;
        Object* back;
        Gates others;
        int number;
    }

    class Room;
    sequence<Room> Rooms;

    class Room
    {
        string name;
        Rooms next;
        Gate* way;
        optional(1) string note;
    }

    class Hall extends Room
    {
        double height;
    }

    // All of its members are optional.
    class Wide
    {
        optional(1) string a;
        optional(2) string b;
    }

    sequence<Wide> Wides;

    class Row
    {
        Wides all;
    }

    ["preserve-slice"]
    class Kept
    {
        string name;
    }

    class KeptMore extends Kept
    {
        string more;
    }

    // Contains class instances, so Muster lets Ice serialize it.
    struct House
    {
        int number;
        Room first;
        Room second;
        string street;
    }
}
