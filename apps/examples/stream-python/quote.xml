<?xml version="1.0" encoding="UTF-8"?>
<!-- The message, in Simple Binary Encoding. It is the same as in the C++ project. -->
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="quotes" id="1" version="0">
    <types>
        <composite name="messageHeader">
            <type name="blockLength" primitiveType="uint16"/>
            <type name="templateId" primitiveType="uint16"/>
            <type name="schemaId" primitiveType="uint16"/>
            <type name="version" primitiveType="uint16"/>
        </composite>
        <type name="Symbol" primitiveType="char" length="8"/>
    </types>
    <sbe:message name="Quote" id="1">
        <field name="number" id="1" type="int64"/>
        <field name="cents" id="2" type="int64"/>
        <field name="symbol" id="3" type="Symbol"/>
    </sbe:message>
</sbe:messageSchema>
